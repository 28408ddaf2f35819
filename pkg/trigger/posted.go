package trigger

import "time"

// Posted is what a row has written to its card's tracker.
type Posted struct {
	Comment Post   `json:"comment,omitempty,omitzero"`
	Check   Post   `json:"check,omitempty,omitzero"` // a check run
	Head    string `json:"head,omitempty"`           // its commit
	// Question is the comment with the run's latest question, and Asked the number of its step.
	Question Post `json:"question,omitempty,omitzero"`
	Asked    int  `json:"asked,omitempty"`
	// AskedText is that question, which the run forgets if it ends without an answer.
	AskedText string `json:"asked_text,omitempty"`
	// Reply is the text of Comment in the row of a command. It is set once the command was applied.
	Reply string `json:"reply,omitempty"`
	// Refusal is the comment that says why the tracker has refused a change.
	Refusal Post `json:"refusal,omitempty,omitzero"`
	// OnIssue is set once a pull request has rejected a comment.
	OnIssue bool `json:"on_issue,omitempty"`
	// Issue is the issue that an action opens. Replace it instead of changing it.
	Issue *NewIssue `json:"issue,omitempty"`
	// At is when the latest of them was written.
	At time.Time `json:"at,omitempty,omitzero"`
}

// Post is a comment or a check run.
type Post struct {
	ID int64 `json:"id,omitempty"`
	// Ref replaces an ID that is not a number.
	Ref string `json:"ref,omitempty"`
	// Pull is the number of the pull request that has the comment in place of the issue.
	Pull int64 `json:"pull,omitempty"`
	// Began is when the first request to make it was sent. Its answer may have been lost: look for the
	// post before making another one.
	Began time.Time `json:"began,omitempty,omitzero"`
	// Digest is of what it says.
	Digest string `json:"digest,omitempty"`
}

// WithdrawCommentStep removes the comment from the row of a write, which must have been read whole.
func WithdrawCommentStep(row *Effect) Step {
	event := row.Event
	event.Comment = nil
	step := SetField("event", event)
	step.From = []State{row.State}
	return step
}
