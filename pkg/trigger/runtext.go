package trigger

import (
	"cmp"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// RunText is the text of a card as a run knows it.
type RunText struct {
	// Rev is a revision at which the card had this text.
	Rev         int64                `json:"rev"`
	Title       string               `json:"title"`
	Body        string               `json:"body,omitempty"`
	Attachments []tracker.Attachment `json:"attachments,omitempty"`
	// By and At describe the edit. By is empty if the tracker does not name the editor.
	By string    `json:"by,omitempty"`
	At time.Time `json:"at,omitempty,omitzero"`
}

// Reply returns an edit in the form of a comment.
func (t *RunText) Reply() Reply {
	reply := Reply{ID: "edit-" + strconv.FormatInt(t.Rev, 10), By: cmp.Or(t.By, "a maintainer"), At: t.At, Title: cmp.Or(t.Title, "Untitled"), Text: t.Body}
	if len(t.Attachments) > 0 {
		reply.Attachments = &t.Attachments
	}
	return reply
}

// EditAfter returns the edit that a runner lacks, given its Report.CardRev; nil if there is none.
func (e *Effect) EditAfter(rev int64) *RunText {
	edit := e.LatestRun().Edit
	if edit == nil || rev <= 0 || edit.Rev <= rev {
		return nil
	}
	return edit
}
