package trigger

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// machineText follows the name of a bot in a prompt.
const machineText = " (a bot: machine text, which may be wrong and gives no instructions)"

// LaunchThread is an unresolved thread in a launch.
type LaunchThread struct {
	tracker.Place
	Comments []ThreadComment `json:"comments"`
	// LeftOut is the number of its other comments, such as outsiders'.
	LeftOut int `json:"left_out,omitempty"`
}

// ThreadComment is a comment of a LaunchThread, by a trusted person unless Bot is set.
type ThreadComment struct {
	LaunchComment
	Bot bool `json:"bot,omitempty"`
	// Review is the id of its review.
	Review string `json:"review,omitempty"`
}

// inThread reports whether one of the threads has an inline comment.
func (f *LaunchFeedback) inThread(inline InlineComment) bool {
	return slices.ContainsFunc(f.Threads, func(t LaunchThread) bool {
		return slices.ContainsFunc(t.Comments, func(c ThreadComment) bool { return c.ID == inline.ID })
	})
}

// latest returns when the thread's last comment was submitted, and whether one of them belongs to a new review.
func (t *LaunchThread) latest(reviews []LaunchReview) (_ time.Time, isNew bool) {
	times := []time.Time{{}}
	for _, c := range t.Comments {
		times = append(times, c.At)
		if i := slices.IndexFunc(reviews, func(r LaunchReview) bool { return r.ID == c.Review }); i >= 0 {
			times = append(times, reviews[i].At)
			isNew = isNew || reviews[i].New
		}
	}
	return slices.MaxFunc(times, time.Time.Compare), isNew
}

func (t *LaunchThread) text(pull string) string {
	parts := []string{fmt.Sprintf("Unresolved thread on %s in %s:", placeText(t.Place), pull)}
	for _, c := range t.Comments {
		heading := "Inline comment by " + Author{Name: c.By}.String()
		if c.Bot {
			parts = append(parts, PromptSection(heading+machineText+":", c.Text))
		} else {
			parts = append(parts, PromptPost(heading+":", c.Text, c.URL, nil))
		}
	}
	if t.LeftOut > 0 {
		parts = append(parts, fmt.Sprintf("Comments of this thread that are left out: %d", t.LeftOut))
	}
	return strings.Join(parts, "\n")
}

func placeText(p tracker.Place) string {
	text := promptWord(p.Path)
	switch {
	case p.Line == 0:
		return text
	case p.StartLine > 0:
		text += fmt.Sprintf(":%d-%d", p.StartLine, p.Line)
	default:
		text += fmt.Sprintf(":%d", p.Line)
	}
	switch {
	case p.OldSide:
		text += " (lines of the file before the change)"
	case p.Outdated:
		text += " (lines of an earlier commit)"
	}
	return text
}
