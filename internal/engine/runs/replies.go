package runs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// replyPoll is how often a waiting report looks for replies that other replicas stored.
const replyPoll = time.Second

// errNotForRun says that a comment is no reply to a run.
var errNotForRun = errors.New("the comment is not for this run")

// Answer answers the open question of a row's run, and returns the row. If reply.Question is set,
// it has to be that question. An answer with the same ID counts once. The error is a
// *trigger.RefusedError if there is no such question.
func (r *Runs) Answer(ctx context.Context, tenantID, effectID string, reply trigger.Reply) (*trigger.Effect, error) {
	return r.reply(ctx, tenantID, effectID, reply, func(row *trigger.Effect, bot *trigger.Bot) (string, error) {
		var why string
		switch {
		case row.Question() == "":
			why = "the run has no open question: it was answered or withdrawn, or the run has ended"
		case reply.Question != "" && !row.Asks(reply.Question), row.Run.Confirm && reply.At.Before(row.AskedAt()):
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
		row, err := CloseQuestion(ctx, r, tenantID, effectID, tracker.Actor{}) // the tail may not have done so yet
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
			stored.Launches = false // its launches end as answered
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

// DeliverComment gives an event's comment to the runs of its card, and returns the bots whose question it
// has answered, now or earlier. A command for other bots is no answer. launched are the bots that it launches.
func DeliverComment(ctx context.Context, r *Runs, e *trigger.Event, commanded, launched []string) (answered []string, err error) {
	found, err := r.rowsForReplies(ctx, e)
	if err != nil {
		return nil, err
	}
	reply := trigger.Reply{ID: e.CommentID, By: trigger.AuthorName(e.Actor), At: e.At, Text: e.Comment.Text, URL: e.Comment.URL}
	if slices.ContainsFunc(found, func(row trigger.Effect) bool { return row.State == trigger.StateRunning }) {
		if reply.Attachments, err = r.attachments(ctx, e); err != nil {
			return nil, err
		}
	}
	answer := func(row *trigger.Effect, bot *trigger.Bot) (string, error) {
		if row.State != trigger.StateRunning || row.Damaged != "" || !bot.ReadsReplies() || e.At.Before(row.LatestRun().StartedAt) {
			return "", errNotForRun
		}
		forBot := e.Comment.AnswerTo == "" && (len(commanded) == 0 || slices.Contains(commanded, bot.ID))
		if !forBot || row.Question() == "" {
			return "", nil
		}
		if follows, err := r.followsQuestion(ctx, e, row); !follows {
			return "", err
		}
		return cmp.Or(tracker.Typed(reply.Text), reply.Text), nil // a person may answer by quoting an option
	}
	for i := range found {
		if slices.Contains(commanded, found[i].BotID) {
			// It is due before the command's own launch, which builds on its work.
			if err := r.recheck(ctx, &found[i], e.At.Add(-time.Millisecond)); err != nil {
				return nil, err
			}
		}
		if found[i].State != trigger.StateRunning && found[i].Reply(reply.ID) == nil {
			continue
		}
		reply.Launches = slices.Contains(launched, found[i].BotID)
		switch row, err := r.reply(ctx, e.TenantID, found[i].ID, reply, answer); {
		case errors.Is(err, errNotForRun), errors.Is(err, tracker.ErrNotFound):
		case err != nil:
			return nil, err
		case row.Reply(reply.ID).Question != "":
			answered = append(answered, row.BotID)
		}
	}
	return answered, nil
}

// rowsForReplies returns those of the card's newest rows that have a run, and older ones that are running.
// The rows of outsiders' comments must not hide a run, and their texts are not read.
func (r *Runs) rowsForReplies(ctx context.Context, e *trigger.Event) ([]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: e.TenantID, CardIDs: []string{e.CardID}, Newest: true, Limit: rows.RecentMax}.Select(trigger.ViewStatus)
	var ids []string
	for {
		page, err := r.Outbox.EffectList(ctx, q)
		for i := range page {
			if page[i].Run != nil || page[i].State == trigger.StateRunning {
				ids = append(ids, page[i].ID)
			}
		}
		switch last := len(page) < q.Limit; {
		case err != nil, last && len(ids) == 0:
			return nil, err
		case last:
			return r.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: e.TenantID, IDs: ids, Newest: true})
		}
		q.AfterID = page[len(page)-1].ID
		q.States = []trigger.State{trigger.StateRunning}
	}
}

// attachments returns the files of the event's comment; nil if it has none.
func (r *Runs) attachments(ctx context.Context, e *trigger.Event) (*[]tracker.Attachment, error) {
	if e.Comment.URL == "" || r.links.Board == nil {
		return nil, nil
	}
	card, err := r.links.Board.CardGet(ctx, e.TenantID, e.CardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	if err != nil || len(card.AttachmentsOf(e.CommentID)) == 0 {
		return nil, err
	}
	return new(card.AttachmentsOf(e.CommentID)), nil
}

// AwaitReply returns the row as soon as its run has a reply after the cursor, or has to stop. It
// returns earlier if the time is over, the store fails or the replica stops (W10, clean stop).
func (r *Runs) AwaitReply(ctx context.Context, row *trigger.Effect, after *int, wait time.Duration) *trigger.Effect {
	var running context.Context
	if r.worker != nil {
		running = r.worker.Running()
	}
	if running == nil || wait <= 0 {
		return row
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	defer context.AfterFunc(running, cancel)()
	asked := row.Question() != ""
	for generation := row.Generation; ; {
		woken := r.signals.Wait(rows.LaneOf(row))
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
		found, err := r.Outbox.EffectList(ctx, q)
		byID := make(map[string]*trigger.Effect, len(found))
		for i := range found {
			byID[found[i].ID] = &found[i]
		}
		for _, c := range calls {
			c.Out = byID[c.In]
		}
		return err
	})
}
