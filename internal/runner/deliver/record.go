package deliver

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/worktree"
)

// The files in a worktree's StateDir.
const (
	recordFile = "round.json"
	resultFile = "result.json"
)

// record says whose work a worktree holds, and what the runner has published for it.
type record struct {
	// Launch is the last one that has run here, and Requests are the ids of the comment or reviews that started it.
	Launch   string   `json:"launch,omitempty"`
	Requests []string `json:"requests,omitempty"`
	// Stopped is set if its run was stopped. Withdrawn has the Requests whose work was set aside.
	Stopped   bool     `json:"stopped,omitempty"`
	Withdrawn []string `json:"withdrawn,omitempty"`
	// Before is the worktree without the work that a stop withdraws. If it is nil, that is all unpublished work.
	Before *worktree.Checkpoint `json:"before,omitempty"`
	// Change is what the agent has said about the unpublished work.
	Change change.Change `json:"change,omitzero"`
	// Refused is a commit that could not be published. It moves to Repairing when a task runs, until the next commit.
	Refused   string `json:"refused,omitempty"`
	Repairing string `json:"repairs,omitempty"`
	// RefusedText is the text of that commit's result.
	RefusedText string `json:"refused_text,omitempty"`
	// Notices are sentences for the next result, which also reaches the issue.
	Notices []string `json:"notices,omitempty"`
	// Titles and Bodies have the digests of what the pull request says unless a person has edited it.
	Titles []string `json:"titles,omitempty"`
	Bodies []string `json:"bodies,omitempty"`
	// Starter is the login of the person who started the card, until their review is requested.
	Starter string `json:"starter,omitempty"`
	// Setup is the digest of the last run's set-up command. Versions up to 0.6.0 stored none.
	Setup string `json:"setup,omitempty"`
	// SetupStale is set if that command has changed, or other people's commits have arrived, since the set-up last passed.
	SetupStale bool `json:"setup_stale,omitempty"`
	// Failed identifies the files and the message that have last failed the check, and Failures counts how often.
	Failed   string `json:"failed,omitempty"`
	Failures int    `json:"failures,omitempty"`
	// ToldRedBase is set once the launch's agent has heard that the base fails too. Waits has the launches that wait for it.
	ToldRedBase bool       `json:"told_red_base,omitempty"`
	Waits       []baseWait `json:"waits,omitempty"`
}

// result is the result of a run whose success triggerd has yet to accept.
type result struct {
	// Model and Conversation are those of the agent that did the work.
	Model        string `json:"model,omitempty"`
	Conversation string `json:"conversation,omitempty"`

	Launch string `json:"launch"`
	// At is when the task ended, or a person last allowed something. Versions up to 0.5.0 use it instead of Inputs.
	At   time.Time `json:"at"`
	Text string    `json:"text"`
	// Inputs has the ids of what people had written for the task: see inputs.go. It is nil in a result of those versions.
	Inputs []string `json:"inputs,omitzero"`
	// Feedback has the FeedbackIDs of the run's launch.
	Feedback []string `json:"feedback,omitempty"`
	// Repairs counts how often the agent has got the work back since a person last answered.
	Repairs int `json:"repairs,omitempty"`
	// Reworded is set if the agent had rewritten shared commits.
	Reworded bool `json:"reworded,omitempty"`
	// Checked is the last commit on which the check has run, and Failure its error, if it failed.
	Checked string `json:"checked,omitempty"`
	Failure string `json:"failure,omitempty"`
	// Output is the quoted end of its output. A restart must not change the question about it.
	Output string `json:"output,omitempty"`
	// Clean is set if the check has run in a fresh checkout, and SetupFailed if the Failure is that of its set-up.
	Clean       bool `json:"clean,omitempty"`
	SetupFailed bool `json:"setup_failed,omitempty"`
	// Tries counts the checks of the same files and message.
	Tries int `json:"tries,omitempty"`
	// BaseFails is set if the base fails too, and the launch can't wait for it.
	BaseFails bool `json:"base_fails,omitempty"`
	// Obstructed counts the failures of the check that were deferred for an unreachable host.
	Obstructed int `json:"obstructed,omitempty"`
	// Allowed names the person who has allowed publishing in spite of each fault.
	Allowed map[fault]string `json:"allowed,omitempty"`
	// Pushing is the last commit whose push has begun.
	Pushing string `json:"pushing,omitempty"`
	// Warnings are sentences about that push. A retry after the push passes no gate that would find them again.
	Warnings []string `json:"warnings,omitempty"`
}

// recoverChange keeps an agent's change file beside the worktree, and records what a crashed run has left in it.
// A resumed conversation does not say that again.
func (r *Round) recoverChange() error {
	if !r.d.Agent {
		return nil
	}
	r.job.ChangeDir = filepath.Join(r.tree.StateDir, "out")
	if described, malformed := r.record.Change.WithFile(r.job.ChangeFile()); malformed == nil && described != r.record.Change {
		if err := r.state.described(described); err != nil {
			return err
		}
	}
	return errors.Join(os.RemoveAll(r.job.ChangeFile()), os.MkdirAll(r.job.ChangeDir, 0o700))
}

func (r *Round) launch() string { return r.job.Run.EffectID + " " + r.job.Run.Event.EID }

// loadResult returns the saved result of an earlier run of this launch; nil if there is none, or if a person
// has written something since, or the pull request has new feedback.
func (r *Round) loadResult() *result {
	var saved result
	if !r.tree.Load(resultFile, &saved) || saved.Launch != r.launch() || !saved.covers(&r.job.Run.Event) {
		return nil
	}
	return &saved
}

// Forget removes the saved result from a worktree's StateDir, so that the next run does the work again.
func Forget(stateDir string) { _ = os.Remove(filepath.Join(stateDir, resultFile)) }
