package deliver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// An input is something that a person has written: a comment, an answer, or a version of the card's text.
// A result lists the ids of the inputs that its task has had. Any other input makes a retry run the task again.

// editID identifies a version of the card's text.
func editID(at time.Time) string { return fmt.Sprintf("edit@%d", at.UnixMilli()) }

// launchInputs returns the times of a launch's inputs, by id. It omits a permission that the runner is about to
// ask for again.
func launchInputs(event *trigger.LaunchEvent) map[string]time.Time {
	inputs := make(map[string]time.Time)
	if event.Story != nil && !event.Story.EditedAt.IsZero() {
		inputs[editID(event.Story.EditedAt)] = event.Story.EditedAt
	}
	for _, comment := range event.Comments {
		inputs[comment.ID] = comment.At
	}
	for _, answer := range event.Answers {
		inputs[answer.ID] = answer.At
		if answer.Confirms && answer.Unused {
			delete(inputs, answer.ID)
		}
	}
	return inputs
}

// inputs returns the ids of the launch's inputs, and of those that the agent has heard since. It never returns nil.
func (r *Round) inputs() []string {
	event := &r.job.Run.Event
	ids := slices.AppendSeq([]string{}, maps.Keys(launchInputs(event)))
	for _, reply := range slices.Concat(event.Answers, r.job.Heard) {
		if reply.Title != "" {
			reply.ID = editID(reply.At)
		}
		ids = append(ids, reply.ID)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// covers reports whether the result's task has had all inputs and all feedback of a launch.
func (saved *result) covers(event *trigger.LaunchEvent) bool {
	for id, at := range launchInputs(event) {
		had := slices.Contains(saved.Inputs, id)
		if saved.Inputs == nil { // versions up to 0.5.0 stored only a time
			had = !at.After(saved.At)
		}
		if !had {
			return false
		}
	}
	return !slices.ContainsFunc(event.FeedbackIDs(), func(id string) bool { return !slices.Contains(saved.Feedback, id) })
}

// recordReplies adds the replies to the result that have bypassed the runner: the answers to the task's own
// questions, the comments that start a launch of their own, and all that a script could read.
func (r *Round) recordReplies(ctx context.Context) error {
	replies, err := r.job.Run.AllReplies(ctx)
	if err != nil {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("read the comments on the card: %w", err))
	}
	var ids []string
	for _, reply := range replies {
		if reply.Question != "" || reply.Launches || !r.d.Agent {
			ids = append(ids, reply.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return r.state.heard(ids)
}
