package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// A look-up reads the issue, and the webhook of a new file is applied first.
func TestOnlyANewerSnapshotRemovesAnAttachment(t *testing.T) {
	t.Parallel()
	m := Mapping{BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	file := tracker.Attachment{Name: "crash.log", URL: "https://git.example.com/attachments/1"}
	other := tracker.Attachment{Name: "other.log", URL: "https://git.example.com/attachments/2"}
	for name, c := range map[string]struct {
		changed, asked time.Duration
		has, want      []tracker.Attachment
	}{
		"of the same second": {want: []tracker.Attachment{file}},
		"with another file":  {has: []tracker.Attachment{other}, want: []tracker.Attachment{file, other}},
		"of a later change":  {changed: time.Second, asked: time.Second},
		"read later":         {asked: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			with := labeledIssue(t, maintainer, "text", 0)
			with.Issue.Attachments = map[string][]tracker.Attachment{"": {file}}
			without := labeledIssue(t, maintainer, "text", c.changed)
			without.Issue.Attachments = map[string][]tracker.Attachment{"": c.has, "comment": {file}}
			without.Asked = openedAt.Add(c.asked)

			card, _ := mergeAll(t, m, nil, []*Change{with, with, without})
			require.ElementsMatch(t, c.want, card.AttachmentsOf(""))
			require.Len(t, card.AttachmentsOf("comment"), 1)
		})
	}
}
