package worktree

import (
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
)

const stateFile = "worktree.json"

// State is what git does not know about a worktree that Prepare has created.
type State struct {
	// Preparing is set until the setup has succeeded. Until then, the worktree has no work.
	Preparing bool `json:"preparing,omitempty"`
	// Leftovers has the fingerprints of the untracked files that the setup has left.
	Leftovers map[string]string `json:"leftovers,omitempty"`
	// Branch is the worktree's branch, and Start the commit at which it began here.
	Branch string `json:"branch,omitempty"`
	Start  string `json:"start,omitempty"`
	// Follows is another bot's branch that this one takes in.
	Follows string `json:"follows,omitempty"`
	// Shared is the latest commit that was taken in or pushed.
	Shared string `json:"shared,omitempty"`
	// Replaced is the commit that the remote's branch had before the latest push.
	Replaced string `json:"replaced,omitempty"`
	// Merge is set from the start of a merge of the base until a run has concluded it.
	Merge *BaseMerge `json:"merge,omitempty"`
}

// SaveState stores State.
func (w *Worktree) SaveState() error { return w.Save(stateFile, w.State) }

// Save replaces a JSON file in StateDir, so that a crash leaves the old or the new one.
func (w *Worktree) Save(name string, value any) error {
	return atomicfile.WriteJSON(filepath.Join(w.StateDir, name), value)
}

// Load reads a file of Save, and reports whether there is one.
func (w *Worktree) Load(name string, into any) bool {
	text, err := os.ReadFile(filepath.Join(w.StateDir, name))
	return err == nil && json.Unmarshal(text, into) == nil
}
