package trigger

import (
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// RunWork is the state of a run's worktree.
type RunWork struct {
	Dir    string `json:"dir,omitempty"`
	Branch string `json:"branch,omitempty"`
	// Model is the agent's model, and Conversation the id under which the agent can resume its work.
	Model        string `json:"model,omitempty"`
	Conversation string `json:"conversation,omitempty"`
	// Commits is the number of new commits.
	Commits int `json:"commits"`
	// Uncommitted is the number of files with uncommitted changes, and UncommittedFiles names the first of them.
	Uncommitted      int      `json:"uncommitted"`
	UncommittedFiles []string `json:"uncommitted_files,omitempty"`
	// Replaced is the commit that the branch had on the remote before the run's push.
	Replaced string `json:"replaced,omitempty"`
	// Notes are sentences for the card, such as a warning.
	Notes []string `json:"notes,omitempty"`
}

// Limits of a RunWork. With the longest text, a report still has less than 64 KiB.
const (
	workFilesKept    = 20
	workNotesKept    = 5
	workNameMaxBytes = 255
	workTextMaxBytes = 500
)

var commitID = lazyregexp.MustCompile(`^[0-9a-f]{1,64}$`)

// Masked returns a bounded copy whose texts are single lines without secrets, including the known ones.
// w may be nil.
func (w *RunWork) Masked(known ...string) *RunWork {
	if w == nil {
		return nil
	}
	line := func(text string, maxBytes int) string {
		return tracker.ClipWithin(redact.OneLine(redact.Secrets(redact.Terminal(text), known...)), maxBytes)
	}
	lines := func(texts []string, kept, maxBytes int) (out []string) {
		for _, text := range texts[:min(len(texts), kept)] {
			if text = line(text, maxBytes); text != "" {
				out = append(out, text)
			}
		}
		return out
	}
	return &RunWork{
		Dir: line(w.Dir, workTextMaxBytes), Branch: line(w.Branch, workNameMaxBytes), Replaced: commitID.FindString(w.Replaced),
		Model: line(w.Model, workNameMaxBytes), Conversation: line(w.Conversation, workNameMaxBytes),
		Commits: max(0, w.Commits), Uncommitted: max(w.Uncommitted, len(w.UncommittedFiles)),
		UncommittedFiles: lines(w.UncommittedFiles, workFilesKept, workNameMaxBytes),
		Notes:            lines(w.Notes, workNotesKept, workTextMaxBytes),
	}
}
