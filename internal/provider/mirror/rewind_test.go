package mirror

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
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
		"an entry that is dated late":  {kind: provider.Labeled, value: "bug", by: "eve", after: window.Skew},
		"a later label":                {kind: provider.Labeled, value: "bug", by: "eve", after: window.Skew + time.Second, rewound: true},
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

func TestRewind_AnOwnWriteExplainsOneEntry(t *testing.T) {
	t.Parallel()
	second := time.Unix(1_800_000_000, 0)
	sent := tracker.Sent{Field: provider.WriteLabel, Value: "stale", At: second, Until: second}
	card := &tracker.Card{Labels: []string{"stale"}, Upstream: tracker.Upstream{Sent: []tracker.Sent{sent}}}
	stale := provider.Named{Name: "stale"}
	entries := []provider.Action{
		{Kind: provider.Labeled, Value: stale, At: second, Seq: 2},
		{Kind: provider.Unlabeled, Value: stale, At: second, Seq: 3},
		{Kind: provider.Labeled, Value: stale, At: second, Seq: 5},
	}
	for commentSeq, rewound := range map[int64]bool{1: false, 4: true} {
		moment := Moment{Entry: tracker.Entry{At: second, Seq: commentSeq}, History: entries}
		earlier, _ := moment.Rewind(card, nil)
		assert.Equal(t, rewound, earlier != nil, "a comment at %d", commentSeq)
	}
	assert.Equal(t, []tracker.Sent{sent}, card.Upstream.Sent, "the card stays as it is")
}

func TestRewind_ACommentSeesTheColumnThatTheNextMoveHasLeft(t *testing.T) {
	t.Parallel()
	written := time.Unix(1_800_000_000, 0)
	columns := Mapping{BoardID: "work", OpenColumn: "backlog", ClosedColumn: "done", Project: &trigger.HookFollow{
		Statuses: []trigger.HookStatus{{ID: "t", Column: "todo"}, {ID: "r", Column: "review"}, {ID: "s", Column: "staged"}},
	}}
	for name, c := range map[string]struct {
		column, status, from string
		statusAfter          time.Duration
		want                 string
	}{
		"the card has the move":          {column: "staged", status: "s", statusAfter: time.Second, from: "r", want: "review"},
		"the card lacks two moves":       {column: "todo", status: "t", statusAfter: -time.Minute, from: "r", want: "review"},
		"the card lacks only that move":  {column: "todo", status: "t", statusAfter: -time.Minute, from: "t", want: "todo"},
		"the move has no known origin":   {column: "todo", status: "t", statusAfter: -time.Minute, want: "todo"},
		"an own move is not yet written": {column: "backlog", status: "t", statusAfter: -time.Minute, from: "r", want: "backlog"},
		"a later move has been written":  {column: "todo", status: "t", statusAfter: time.Minute, from: "r", want: "todo"},
	} {
		facts := map[string]tracker.Fact{columns.statusKey(): {Value: c.status, At: written.Add(c.statusAfter)}}
		card := &tracker.Card{BoardID: "work", ColumnID: c.column, Upstream: tracker.Upstream{Facts: facts}}
		move := provider.Action{Kind: provider.Moved, From: c.from, Value: provider.Named{ID: "s"}, At: written.Add(time.Second)}
		moment := Moment{Entry: tracker.Entry{At: written}, History: []provider.Action{move}, Mapping: columns}
		earlier, _ := moment.Rewind(card, nil)
		assert.Equal(t, c.want, cmp.Or(earlier, card.Snapshot()).ColumnID, name)
	}
}
