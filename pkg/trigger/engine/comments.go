package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// trackerSkew is how far a tracker's clock may be behind the database's.
const trackerSkew = time.Minute

// errNotForRun says that a comment is no reply to a run.
var errNotForRun = errors.New("the comment is not for this run")

// deliverComments gives the batch's comments by trusted people to the runs of their cards. It runs
// before the cursor moves and may be repeated (W16, no answer is lost).
func (t *Tail) deliverComments(ctx context.Context, events []trigger.Event, batch *matchedBatch) error {
	for i := range events {
		e := &events[i]
		if t.Runs == nil || e.Comment == nil || e.Actor.Kind != tracker.ActorHuman || e.Account.Presumed == tracker.Outsider {
			continue
		}
		// A card that is finished with a comment must stop its run before the comment can continue it.
		if !batch.leaveApplied {
			if err := t.leave(ctx, e.TenantID, events, batch.subs); err != nil {
				return err
			}
			batch.leaveApplied = true
		}
		answered, err := t.Runs.deliver(ctx, e, batch.commandedBots(e))
		if err != nil {
			return fmt.Errorf("deliver the comment of event %d: %w", e.Seq, err)
		}
		batch.endAnswered(e, answered)
	}
	return nil
}

// commandedBots returns the bots of the command triggers that the event has fired.
func (b *matchedBatch) commandedBots(e *trigger.Event) (bots []string) {
	for i := range b.rows {
		row := &b.rows[i]
		if sub := b.subs[row.SubscriptionID]; row.EventSeq == e.Seq && sub != nil && sub.Subscription().On.Command != "" {
			bots = append(bots, row.BotID)
		}
	}
	return bots
}

// endAnswered ends the event's launches of bots whose question it has answered, and drops their
// progress rows.
func (b *matchedBatch) endAnswered(e *trigger.Event, bots []string) {
	var progress []string
	for i := range b.rows {
		if row := &b.rows[i]; row.EventSeq == e.Seq && row.Kind.Launches() && slices.Contains(bots, row.BotID) {
			row.State = trigger.StateDone
			row.Outcome = trigger.OutcomeAnswered
			row.Reason = ""
			row.DoneAt = row.CreatedAt
			row.AnnounceAt = time.Time{}
			progress = append(progress, row.ProgressID())
		}
	}
	b.rows = slices.DeleteFunc(b.rows, func(row trigger.Effect) bool { return slices.Contains(progress, row.ID) })
}

// deliver gives an event's comment to the runs of its card, and returns the bots whose question it
// has answered, now or earlier. A command for other bots is no answer.
func (r *Runs) deliver(ctx context.Context, e *trigger.Event, commanded []string) (answered []string, err error) {
	rows, err := r.rowsForReplies(ctx, e)
	if err != nil {
		return nil, err
	}
	reply := trigger.Reply{ID: e.CommentID, By: trigger.AuthorName(e.Actor), At: e.At, Text: e.Comment.Text}
	answer := func(row *trigger.Effect, bot *trigger.Bot) (string, error) {
		if row.State != trigger.StateRunning || row.Damaged != "" || !bot.ReadsReplies() || e.At.Before(row.LatestRun().StartedAt) {
			return "", errNotForRun
		}
		forBot := e.Comment.AnswerTo == "" && (len(commanded) == 0 || slices.Contains(commanded, bot.ID))
		if !forBot || row.Question() == "" || writtenBefore(e, row.AskedAt()) {
			return "", nil
		}
		return cmp.Or(tracker.Typed(reply.Text), reply.Text), nil // a person may answer by quoting an option
	}
	for i := range rows {
		if rows[i].State != trigger.StateRunning && rows[i].Reply(reply.ID) == nil {
			continue
		}
		switch row, err := r.reply(ctx, e.TenantID, rows[i].ID, reply, answer); {
		case errors.Is(err, errNotForRun), errors.Is(err, tracker.ErrNotFound):
		case err != nil:
			return nil, err
		case row.Reply(reply.ID).Question != "":
			answered = append(answered, row.BotID)
		}
	}
	return answered, nil
}

// rowsForReplies returns the newest rows of the event's card, and older ones that are running: the rows
// of outsiders' comments must not hide a run.
func (r *Runs) rowsForReplies(ctx context.Context, e *trigger.Event) ([]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: e.TenantID, CardIDs: []string{e.CardID}, Newest: true, Limit: causeRows, Fields: []string{"state", "run"}}
	var rows []trigger.Effect
	for {
		page, err := r.Outbox.EffectList(ctx, q)
		rows = append(rows, page...)
		if err != nil || len(page) < q.Limit {
			return rows, err
		}
		q.AfterID = page[len(page)-1].ID
		q.States = []trigger.State{trigger.StateRunning}
	}
}

// writtenBefore reports whether the event's comment was written before a time. A tracker may have
// delivered it much later.
func writtenBefore(e *trigger.Event, t time.Time) bool {
	return e.At.Before(t) || !e.TrackerAt.IsZero() && e.TrackerAt.Before(t.Add(-trackerSkew))
}
