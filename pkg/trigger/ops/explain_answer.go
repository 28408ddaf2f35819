package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/app/outboxwait"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// question asks why one card did or did not fire one subscription. Its methods write
// the answer to out.
//
// First it looks for the event that matters (deciding). If that event has a row, the
// row is the answer. Otherwise the answer is why there is none.
type question struct {
	*Explainer
	h      *cardHistory
	events []trigger.Event // those of h that concern the subscription
	more   bool            // there are older events
	sub    *trigger.Subscription
	until  time.Time
	sim    simulator
	out    *Explanation
}

func (q *question) answer(ctx context.Context) error {
	if err := trigger.CheckFeatures("the trigger", q.sub.Requires); err != nil {
		q.say(AnswerUnknownFeatures, "%s. Use a newer replica.", wording.Capital(err.Error()))
		return nil
	}
	var err error
	if q.sim, err = q.simulator(q.sub); err != nil {
		q.say(AnswerEvaluation, "The trigger can't be evaluated: %s.", err)
		return nil
	}
	q.sim = q.sim.on(q.h.boards)
	q.sim.names = q.h.names
	if q.sub.Paused {
		q.note("The trigger was paused by %s. Its launches are held until it is resumed.", wording.WhoOn(q.sub.PausedBy, display.On(q.h.names, q.sub.On.BoardID)))
	}
	if q.sub.Timed() && q.h.card != nil && retired.Is(q.h.card) {
		q.note("The card's repository is archived or deleted, so its timers don't fire.")
	}
	if q.h.card != nil && q.h.card.IsDormant() && !q.sub.SeesDormant() {
		q.note("The card was imported closed. Until a person changes it, only sweeps that lock see it.")
	}
	q.noteUnexplained()
	if answered, err := q.byRetiredBoard(ctx); answered || err != nil {
		return err
	}
	if answered, err := q.byWait(ctx); answered || err != nil {
		return err
	}
	if answered, err := q.byIdle(ctx); answered || err != nil {
		return err
	}
	if q.sub.Sweeps() && q.h.card != nil {
		return q.bySweep(ctx)
	}
	e := q.deciding()
	if q.sub.Type().Scheduled() && e == nil {
		q.bySchedule()
		return nil
	}
	if q.more {
		q.note("Only the card's newest %d events were considered.", len(q.events))
	}
	if e != nil {
		return q.byEvent(ctx, e)
	}
	// No event that is kept concerns the subscription. A row can outlive its event.
	row, err := q.newestRow(ctx)
	switch {
	case err != nil:
		return err
	case row != nil:
		switch {
		case slices.ContainsFunc(q.h.events, func(e trigger.Event) bool { return e.Seq == row.EventSeq }):
			q.note("The trigger has been edited since: that event would not fire it now.")
		case row.Event.CardRef != "" && q.h.card != nil && !row.Event.At.After(q.h.card.CreatedAt):
			q.note("The event arrived before the card was created, and waited for it.")
		default:
			q.note("The event has expired, but its launch is still stored.")
		}
		q.out.Event = briefOf(&row.Event)
		q.latest(nil)
		return q.byRow(ctx, row)
	case len(q.events) == 0 && q.h.card == nil:
		q.say(AnswerCardUnknown, "Card not found, and none of its events is stored.")
		return nil
	case len(q.events) == 0:
		q.say(AnswerEventNotKept, "The card's events have expired, so it is unknown what they fired.")
		return nil
	case q.heldBefore():
		q.byPast()
		return nil
	case q.importedThere():
		q.see(&q.events[0])
		q.say(AnswerAlreadyTrue, "The card was in this column before triggerd first saw it, so nothing was launched. To start the bot, move the card away and back. You can also run `triggerd triggers run`.")
		return nil
	}
	return q.byEvent(ctx, &q.events[0])
}

func (q *question) say(a Answer, format string, args ...any) {
	q.out.Answer = a
	q.out.Short = wording.UnfiredFor(string(a), isMemberView(q.store)).Text
	q.out.Sentence = fmt.Sprintf(format, args...)
}

func (q *question) note(format string, args ...any) {
	q.out.Notes = append(q.out.Notes, fmt.Sprintf(format, args...))
}

// deciding returns the newest event that the subscription asks for, or nil. If it
// names kinds or columns, that is an event of these, whatever the other conditions
// say. Otherwise it is an event with which the conditions became true, whoever caused
// it. An event that can't be evaluated counts too.
func (q *question) deciding() *trigger.Event {
	for i := range q.events {
		e := &q.events[i]
		switch {
		case e.Source == trigger.SourceVoid:
		case e.Undecodable != "", e.Fires != "":
			return e
		case match.FiresOnEvent(q.sub):
			if asksFor(q.sub, e) {
				return e
			}
		case q.sim.concerns(e), q.sim.firesForAnybody(e):
			return e
		}
		if i+1 < len(q.events) && time.Now().After(q.until) {
			q.events, q.more = q.events[:i+1], true
			break
		}
	}
	return nil
}

// bySchedule answers for a subscription that fires by the clock.
func (q *question) bySchedule() {
	next := "It is disabled"
	if times := q.sub.On.Next(q.store.Now(), 1); len(times) > 0 && !q.sub.Disabled {
		next = "The next run is at " + times[0].Format(time.RFC3339)
	}
	q.say(AnswerSchedule, "The trigger runs on a cron schedule, not for cards. %s.", next)
	if skipped := &q.sub.Schedule.Skipped; skipped.Why != "" {
		q.note("Skipped: %s.", skipped.Text())
	}
}

// asksFor reports whether the subscription names the event's kind and columns.
func asksFor(s *trigger.Subscription, e *trigger.Event) bool {
	if s.Type() == ruletype.Command && !triesCommand(e, tracker.CommandName(s.On.Command)) {
		return false
	}
	if asksForActivity(s, e) {
		return true
	}
	if left := e.FromBoardID(); left != "" && s.On.BoardID != "" {
		leftOtherBoard := s.On.From != "" && left != s.On.BoardID
		enteredOtherBoard := s.On.To != "" && e.BoardID != s.On.BoardID
		if leftOtherBoard || enteredOtherBoard {
			return false
		}
	}
	named := func(change tracker.BoardEvent) bool { return slices.Contains(match.KindsOf(s), change.Kind) }
	return slices.ContainsFunc(append(e.Also(), e.BoardEvent), named) &&
		(s.On.From == "" || s.On.From == e.FromColumn) && (s.On.To == "" || s.On.To == e.ToColumn)
}

func asksForActivity(s *trigger.Subscription, e *trigger.Event) bool {
	return slices.Contains(s.On.Kinds, tracker.KindActivity) && e.Source == trigger.SourceBoard && e.IsActivity()
}

// triesCommand reports whether the event's comment has the command, or is a person's failed attempt to give it.
func triesCommand(e *trigger.Event, name string) bool {
	if commands := e.ParseCommands(); len(commands) > 0 {
		return slices.ContainsFunc(commands, func(c tracker.Command) bool { return c.Name == name })
	}
	return e.Comment != nil && e.Actor.Kind == tracker.ActorHuman && strings.Contains(tracker.Fold(e.Comment.Text), "/"+name)
}

// heldBefore reports whether the conditions are true and were so before the oldest
// event that is kept.
func (q *question) heldBefore() bool {
	oldest, newest := q.events[len(q.events)-1], q.events[0]
	if match.FiresOnEvent(q.sub) || oldest.Before == nil {
		return false
	}
	oldest.After = oldest.Before
	return q.sim.holds(&oldest) && q.sim.holds(&newest)
}

// importedThere reports whether the card was already in the column that the subscription waits for when it
// was imported, and would fire it if it came there now.
func (q *question) importedThere() bool {
	now := q.events[0]
	if q.sub.On.To == "" || now.After == nil || now.After.ColumnID != q.sub.On.To {
		return false
	}
	now.ToColumn = q.sub.On.To
	return q.sim.holds(&now) && slices.ContainsFunc(q.events, func(e trigger.Event) bool {
		return e.Kind == tracker.KindImported && e.ToColumn == q.sub.On.To
	})
}

// byPast answers if the conditions were true before the oldest event that is kept.
func (q *question) byPast() {
	q.see(&q.events[0])
	again := "The trigger fires when they become false and then true."
	if labels := q.sub.If.LabelsAll; len(labels) > 0 {
		q.out.Relabel = labels[0]
		again = fmt.Sprintf("To start the bot, remove the label %q and add it again.", labels[0])
	}
	if q.events[len(q.events)-1].CardRev == 1 {
		q.say(AnswerAlreadyTrue, "The conditions were true before triggerd first saw the card, so nothing was launched. %s", again)
		return
	}
	q.say(AnswerEventNotKept, "The conditions have been true since before the oldest stored event, so it is unknown what fired then. %s", again)
}

// see adds an event, and what the subscription makes of it now.
func (q *question) see(e *trigger.Event) match.Verdict {
	v := q.sim.verdict(e)
	q.out.Event, q.out.Verdict = briefOf(e), &v
	if unmet := v.Unmet(); len(unmet) > 0 && !v.Fires {
		q.out.Failed = &unmet[0]
	}
	q.latest(e)
	return v
}

// latest adds the verdict on the card's newest event, if that is not e.
func (q *question) latest(e *trigger.Event) {
	if len(q.events) > 0 && e != &q.events[0] {
		sim := q.sim
		sim.m = sim.m.WithFiles(q.h.card) // only the event of a push has the paths
		v := sim.verdict(&q.events[0])
		q.out.Latest = &v
	}
}

// byEvent answers with the event's row, or with why it has none.
func (q *question) byEvent(ctx context.Context, e *trigger.Event) error {
	v := q.see(e)
	var row *trigger.Effect
	var err error
	if e.Seq > 0 {
		row, err = q.row(ctx, trigger.EffectID(e.ID(), q.sub.ID))
	}
	switch {
	case err != nil:
		return err
	case row != nil:
		return q.byRow(ctx, row)
	case e.Seq > q.sub.ActiveFromSeq && (v.Fires || v.Error != ""):
		poison, err := q.row(ctx, trigger.PoisonID(e.ID()))
		if err != nil {
			return err
		}
		if poison != nil && poison.State != trigger.StateDone && (v.Error != "" || !engine.PoisonOfOther(poison, q.sub.ID)) {
			q.byPoison(e, poison)
			return nil
		}
	}
	waited, err := new(outboxwait.Reader).HasWaited(ctx, q.store, q.sub, e)
	if waited && v.Fires && !q.sub.Disabled {
		q.say(AnswerEnabledAfter, "The trigger was enabled after the application had made %s.", eventText(e))
		return nil
	}
	q.withoutRow(e, v)
	return err
}

// byPoison answers for an event that the tail could not match.
func (q *question) byPoison(e *trigger.Event, poison *trigger.Effect) {
	entry := logEntry(poison, q.sub)
	q.out.Row = &entry
	failed := fmt.Sprintf("%s could not be processed (%s)", wording.Capital(eventText(e)), entry.LastError)
	switch {
	case poison.State == trigger.StateDiscarded && entry.Decided != nil:
		q.say(AnswerDiscarded, "%s, and %s.", failed, entry.Short)
		q.out.Short = entry.Short
	case poison.State.Live():
		q.say(AnswerPoison, "%s. It is being retried.", failed)
	default:
		q.say(AnswerPoison, "%s. Fix the cause, then retry the event.", failed)
	}
}

// row returns nil if there is no such row.
func (q *question) row(ctx context.Context, id string) (*trigger.Effect, error) {
	row, err := q.store.EffectGet(ctx, q.sub.TenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	return row, err
}

// cardRows returns the card's newest rows, and its older ones that are under way. The caller must not change them.
func (q *question) cardRows(ctx context.Context) (_ []trigger.Effect, err error) {
	if !q.h.hasRows {
		q.h.rows, err = rowscan.OfCard(ctx, q.store, q.sub.TenantID, q.out.CardID, trigger.ViewSummary, explainRowsMax)
		q.h.hasRows = err == nil
	}
	return q.h.rows, err
}

// newestRow searches cardRows for one of the subscription.
func (q *question) newestRow(ctx context.Context) (*trigger.Effect, error) {
	rows, err := q.cardRows(ctx)
	for i := range rows {
		row := &rows[i]
		if row.SubscriptionID == q.sub.ID && row.Job() != trigger.JobProgress && row.Job() != trigger.JobThen {
			return q.row(ctx, row.ID) // with its event's snapshots
		}
	}
	return nil, err
}

// withoutRow says why an event has no row.
func (q *question) withoutRow(e *trigger.Event, v match.Verdict) {
	event := eventText(e)
	unread := e.Seq == 0 || e.Seq > q.h.head.Cursor
	switch {
	case v.Fires, v.Error != "" && e.Seq > 0 && e.Seq <= q.sub.ActiveFromSeq:
		q.withoutRowYetFires(e, unread)
	case v.Error != "" && unread:
		q.say(AnswerNotRead, "%s has not been processed yet, and can't be evaluated now: %s.", wording.Capital(event), v.Error)
	case v.Error != "":
		q.say(AnswerEvaluation, "It is unknown whether %s fires the trigger: the evaluation failed (%s).", event, v.Error)
	case q.sub.Disabled:
		q.say(AnswerDisabled, "The trigger is disabled. %s would not have fired it anyway%s.", wording.Capital(event), wording.Colon(q.lacked()))
	case q.sim.firesForAnybody(e) && match.FiresOnEvent(q.sub):
		q.say(AnswerActor, "%s would have fired the trigger, but it ignores changes by %s.", wording.Capital(event), actorText(actorOf(e)))
	case q.sim.firesForAnybody(e):
		q.say(AnswerEdgeSpent, "The conditions became true with %s, which the trigger ignores. "+
			"It fires the next time they become true.", event)
	default:
		q.byCondition(event)
		if editedAt := cmp.Or(q.sub.ChangedAt, q.sub.UpdatedAt); e.Seq > 0 && editedAt.After(e.LoggedAt) { // a pause is no edit
			q.note("The trigger was edited later, at %s. This result is for its current version.", wording.Time(editedAt))
		}
	}
}

// withoutRowYetFires says why an event has no row although it fires the subscription
// as it is now.
func (q *question) withoutRowYetFires(e *trigger.Event, unread bool) {
	s, event := q.sub, eventText(e)
	switch {
	case s.Disabled && e.Fires == "":
		q.say(AnswerDisabled, "The trigger is disabled: %s would have fired it.", event)
	case e.Seq > 0 && e.Seq <= s.ActiveFromSeq && e.Fires == "":
		q.say(AnswerEnabledAfter, "The trigger was enabled after %s: only events after event %d fire it. "+
			"A change made at that very moment may fall on either side.", event, s.ActiveFromSeq)
	case q.stoppedByRunLimit(e, unread):
		q.say(AnswerRunLimit, "%s matches the trigger, but came after the members had reached their monthly limit of runs (runs_per_month).", wording.Capital(event))
	case e.Seq == 0:
		q.say(AnswerNotRead, "%s will fire the trigger, but is not in the log yet. This takes a few seconds.", wording.Capital(event))
	case unread:
		q.say(AnswerNotRead, "%s will fire the trigger, but has not been processed yet. The cursor is at event %d.", wording.Capital(event), q.h.head.Cursor)
	case s.UpdatedAt.After(e.LoggedAt):
		q.say(AnswerChangedSince, "%s would fire the trigger now, but the trigger was edited after it, at %s.",
			wording.Capital(event), wording.Time(s.UpdatedAt))
	default:
		q.say(AnswerUnexplained, "%s should have fired the trigger, but no launch exists. Report this to the server's operator.", wording.Capital(event))
	}
}

// byRow answers with what became of a row.
func (q *question) byRow(ctx context.Context, row *trigger.Effect) error {
	if err := NameWaits(ctx, q.store, row.TenantID, row); err != nil {
		return err
	}
	q.out.Row = new(logEntry(row, q.sub)) // as the trigger's log lists it
	obstacle, err := predictWait(ctx, q.store, row)
	if err != nil {
		return err
	}
	entry := logEntry(row, q.sub)
	switch {
	case row.State == trigger.StatePending, row.State == trigger.StateWaiting:
		wait := wording.WaitOf(row)
		q.out.Wait = string(wait.Code)
		q.out.Next = wait.More
		q.out.Taker = rivalOf(row, obstacle)
		if change := q.out.PendingChange; change != nil && wait.Code == wording.WaitCardChanges {
			entry.Sentence += " " + change.Text
		}
	case row.RunnerAbsent(q.store.Now()):
		entry.Sentence += " " + wording.Capital(wording.AbsentWait(row.Worker).String()) + "."
	case row.Outcome.Applied():
		err = q.addWrite(ctx, &entry)
	case entry.Answer == AnswerOneShotSpent:
		q.out.Taker, err = q.taker(ctx, row)
		if q.out.Taker == nil {
			q.out.Taker = q.takerOnCard(row)
		}
		if t := q.out.Taker; t != nil {
			entry.Sentence += fmt.Sprintf(" The trigger %s consumed it (%s).", t.Subscription, t.EffectID)
		}
	}
	q.out.Answer = entry.Answer
	q.out.Short = entry.Short
	q.out.Sentence = entry.Sentence
	return errors.Join(err, q.addActions(ctx, row))
}

// taker returns the row of the same event that took one of the row's one-shot labels,
// or nil.
func (q *question) taker(ctx context.Context, row *trigger.Effect) (*Taker, error) {
	rows, err := q.store.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, EventID: trigger.EffectEventID(row.ID)})
	if err != nil {
		return nil, err
	}
	for i := range rows {
		o := &rows[i]
		if o.ID == row.ID || !o.ConsumeMarked {
			continue
		}
		if label := sharedLabel(o, row); label != "" {
			return newTaker(o.ID, label), nil
		}
	}
	return nil, nil
}

// takerOnCard returns the row of another event that took one of the row's one-shot
// labels, as the card remembers it, or nil.
func (q *question) takerOnCard(row *trigger.Effect) *Taker {
	if q.h.card == nil {
		return nil
	}
	for _, label := range engine.WantedLabels(row) {
		if by := engine.LabelingOf(row, q.h.card, label).UsedBy; by != "" && by != row.ID {
			return newTaker(by, label)
		}
	}
	return nil
}

// rivalOf returns the row for which an obstacle lets a row wait, or nil.
func rivalOf(row *trigger.Effect, o *engine.Obstacle) *Taker {
	if o == nil || o.Rival == nil {
		return nil
	}
	return &Taker{EffectID: o.Rival.ID, Subscription: tracker.NameOf(o.Rival.SubscriptionID), Label: sharedLabel(o.Rival, row)}
}

// sharedLabel returns a one-shot label that both rows name; "" if there is none.
func sharedLabel(a, b *trigger.Effect) string {
	if i := slices.IndexFunc(b.Consume, tracker.InFold(a.Consume)); i >= 0 {
		return b.Consume[i]
	}
	return ""
}

func newTaker(effectID, label string) *Taker {
	_, subscriptionID, _ := strings.Cut(effectID, "|")
	return &Taker{EffectID: effectID, Subscription: tracker.NameOf(subscriptionID), Label: label}
}
