package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestRewind_KeepsOnlyWhatTheIssueWasOpenedWith(t *testing.T) {
	t.Parallel()
	opened := time.Unix(1_800_000_000, 0)
	card := &tracker.Card{OpenedAt: opened, OpenedBy: "eve", Labels: []string{"bug"}, Assignees: []string{"ann"}}
	for name, c := range map[string]struct {
		kind      provider.Kind
		value, by string
		after     time.Duration
		seq       int64
		rewound   bool
	}{
		"a label of the form":          {kind: provider.Labeled, value: "bug", by: "eve"},
		"an assignee of the form":      {kind: provider.Assigned, value: "ann", by: "eve"},
		"an entry that is dated late":  {kind: provider.Labeled, value: "bug", by: "eve", after: Skew},
		"a later label":                {kind: provider.Labeled, value: "bug", by: "eve", after: Skew + time.Second, rewound: true},
		"another person's label":       {kind: provider.Labeled, value: "bug", by: "mona", rewound: true},
		"a removal":                    {kind: provider.Unlabeled, value: "triage", by: "eve", rewound: true},
		"a label whose order is known": {kind: provider.Labeled, value: "bug", by: "eve", seq: 2, rewound: true},
	} {
		entry := provider.Action{Kind: c.kind, Value: provider.Named{Name: c.value}, By: provider.Person{Login: c.by}, At: opened.Add(c.after), Seq: c.seq}
		moment := Moment{Entry: tracker.Entry{At: opened, Seq: 1}, History: []provider.Action{entry}}
		earlier, _ := moment.Rewind(card, nil)
		assert.Equal(t, c.rewound, earlier != nil, name)
	}
}
