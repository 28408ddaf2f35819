package engine

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// replyPoll is how often a waiting report looks for replies that other replicas stored.
const replyPoll = time.Second

// Answer answers the open question of a row's run, and returns the row. If reply.Question is set,
// it has to be that question. An answer with the same ID counts once. The error is a
// *trigger.RefusedError if there is no such question.
func (r *Runs) Answer(ctx context.Context, tenantID, effectID string, reply trigger.Reply) (*trigger.Effect, error) {
	return r.reply(ctx, tenantID, effectID, reply, func(row *trigger.Effect, bot *trigger.Bot) (string, error) {
		var why string
		switch {
		case row.Question() == "":
			why = "the run has no open question: it was answered or withdrawn, or the run has ended"
		case reply.Question != "" && reply.Question != row.Question():
			why = "the run has asked another question since: read it first"
		case !bot.ReadsReplies():
			why = "a GitHub workflow gets no replies: answer on the page of its run"
		default:
			return reply.Text, nil
		}
		return "", &trigger.RefusedError{Op: "answer", ID: effectID, Why: why}
	})
}

// reply stores a reply on a row, unless the row has it. answer returns the reply's text as an answer
// to the row's question, "" if it is none, or why it is not stored.
func (r *Runs) reply(ctx context.Context, tenantID, effectID string, reply trigger.Reply, answer func(*trigger.Effect, *trigger.Bot) (string, error)) (*trigger.Effect, error) {
	for range retry.Attempts(ctx) {
		row, err := r.Outbox.EffectGet(ctx, tenantID, effectID)
		if err != nil || row.Reply(reply.ID) != nil {
			return row, err
		}
		bot, err := r.bot(ctx, row)
		if err != nil {
			return nil, err
		}
		text, err := answer(row, bot)
		if err != nil {
			return nil, err
		}
		stored := reply
		stored.Question = ""
		if text != "" {
			stored.Question = row.Question()
			stored.Text = text
		}
		step, err := row.ReplyStep(stored, &bot.BotSpec, r.Clock.Now())
		if err != nil {
			return nil, err
		}
		if next, err := r.deliverStep(ctx, row, step); next != nil || err != nil {
			return next, err
		}
	}
	return nil, fmt.Errorf("reply to %s: %w", effectID, tracker.ErrConflict)
}

// AwaitReply returns the row as soon as its run has a reply after the cursor, or has to stop. It
// returns earlier if the time is over, the store fails or the replica stops (W10, clean stop).
func (r *Runs) AwaitReply(ctx context.Context, row *trigger.Effect, after *int, wait time.Duration) *trigger.Effect {
	var run *workerRun
	if r.worker != nil {
		run = r.worker.running.Load()
	}
	if run == nil || wait <= 0 {
		return row
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	defer context.AfterFunc(run.loop, cancel)()
	asked := row.Question() != ""
	for generation := row.Generation; ; {
		woken := r.worker.pulls.wait(laneKey{row.TenantID, row.Lane})
		next, err := r.reread(ctx, row)
		if err != nil || next == nil {
			return row
		}
		row = next
		run := row.LatestRun()
		if row.Generation != generation || row.State != trigger.StateRunning || run.Exited || !run.StopAt.IsZero() || len(row.RepliesAfter(after)) > 0 {
			return row
		}
		if asked && row.Question() == "" { // a delayed report has withdrawn it, and who waits may ask again
			return row
		}
		select {
		case <-ctx.Done():
			return row
		case <-woken:
		case <-time.After(time.Until(time.Now().Truncate(replyPoll).Add(replyPoll))): // all at once, to share reads
		}
	}
}

// reread returns a row as it is now, without its bodies; nil if it is gone. Concurrent calls for a tenant
// share one read, so the cost of polling does not grow with the number of waiting runs.
func (r *Runs) reread(ctx context.Context, row *trigger.Effect) (*trigger.Effect, error) {
	tenantID := row.TenantID
	return r.rereads.Do(ctx, tenantID, tenantID, row.ID, func(ctx context.Context, calls []*batch.Call[string, *trigger.Effect]) error {
		q := trigger.EffectQuery{TenantID: tenantID}
		for _, c := range calls {
			q.IDs = append(q.IDs, c.In)
		}
		rows, err := r.Outbox.EffectList(ctx, q)
		byID := make(map[string]*trigger.Effect, len(rows))
		for i := range rows {
			byID[rows[i].ID] = &rows[i]
		}
		for _, c := range calls {
			c.Out = byID[c.In]
		}
		return err
	})
}

// conversation returns the conversation for a launch. The card's comments are included only for a
// bot that takes part in it: one that may read them, has asked, or is launched by a comment.
func (v *Evaluator) conversation(ctx context.Context, row *trigger.Effect, bot *trigger.Bot, card *tracker.Card) (trigger.Conversation, error) {
	takesPart := bot.Allows(trigger.RightRead) || len(row.Answers()) > 0 || row.Event.Comment != nil
	if card == nil || card.CommentCount == 0 || !takesPart {
		return trigger.NewConversation(row, nil), nil
	}
	comments, err := v.Board.Comments(ctx, card)
	return trigger.NewConversation(row, comments), lookup(err)
}
