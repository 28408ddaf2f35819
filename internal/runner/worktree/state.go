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
	// Settled is a local commit that stays as it is, although it is not shared.
	Settled string `json:"settled,omitempty"`
	// Replaced is the commit that the remote's branch had before the latest push.
	Replaced string `json:"replaced,omitempty"`
	// Sole has the commits at which the remote's branch can be if only this worktree has ever pushed to it.
	Sole []string `json:"sole,omitempty"`
	// Messages are those of the agent's commits that were folded, and are not yet shared.
	Messages []string `json:"messages,omitempty"`
	// Merge is set from a conflict until its resolution is committed.
	Merge *Merge `json:"merge,omitempty"`
	// Conflicted has the paths that have had a conflict in the sandbox, until they are committed.
	Conflicted []string `json:"conflicted,omitempty"`
	// Loan is set while a sandbox has the worktree.
	Loan *Loan `json:"loan,omitempty"`
	// Undo is set while the runner changes the worktree's files. If a run finds it, that step was interrupted.
	Undo *Checkpoint `json:"undo,omitempty"`
	// Submodules has the commit at which the runner has left each submodule; "" while it writes the files.
	Submodules map[string]string `json:"submodules,omitempty"`
}

// SaveState stores State.
func (w *Worktree) SaveState() error { return w.Save(stateFile, w.State) }

// Save replaces a JSON file in StateDir, so that a crash leaves the old or the new one.
func (w *Worktree) Save(name string, value any) error {
	return atomicfile.WriteJSON(filepath.Join(w.StateDir, name), value)
}

// Delete removes a file of Save, if there is one.
func (w *Worktree) Delete(name string) error { return os.RemoveAll(filepath.Join(w.StateDir, name)) }

// Load reads a file of Save, and reports whether there is one.
func (w *Worktree) Load(name string, into any) bool {
	text, err := os.ReadFile(filepath.Join(w.StateDir, name))
	return err == nil && json.Unmarshal(text, into) == nil
}

// Peek is Load for the worktree of a card, which a run may be using.
func (s *Set) Peek(cardID, name string, into any) bool {
	w := Worktree{StateDir: s.StateDir(cardID)}
	return w.StateDir != "" && w.Load(name, into)
}
