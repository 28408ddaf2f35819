package member

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The functions of this file copy the fields that a member may see. So a new field is hidden until it is listed.

const (
	hiddenError = "only editors see the details"
	hiddenText  = "…"
)

// instead returns a replacement for a text, unless the text is empty.
func instead(text, replacement string) string {
	if text == "" {
		return ""
	}
	return replacement
}

func shownBot(b *trigger.Bot) trigger.Bot {
	if b.OfMembers() {
		return *b
	}
	out := trigger.Bot{TenantID: b.TenantID, ID: b.ID, Revision: b.Revision, UpdatedAt: b.UpdatedAt, BotSpec: trigger.BotSpec{
		Kind: b.KindOf(), ForMembers: b.ForMembers, Replay: b.Replay, RetryFor: b.RetryFor, Rate: b.Rate, Reports: b.Reports, RunningMax: b.RunningMax,
		Title: b.Title,
	}}
	if b.ForMembers {
		out.Inputs = b.Inputs
		out.NeedsCard = b.NeedsCard
	}
	return out
}

// Trigger returns a trigger as members see it.
func Trigger(s *trigger.Subscription) trigger.Subscription {
	if s.ByMember {
		return *s
	}
	return trigger.Subscription{
		TenantID: s.TenantID, ID: s.ID, Revision: s.Revision, UpdatedAt: s.UpdatedAt, ChangedAt: s.ChangedAt, Requires: s.Requires,
		ActiveFromSeq: s.ActiveFromSeq, Waited: s.Waited, Guard: s.Guard, Schedule: s.Schedule, Timer: s.Timer,
		Paused: s.Paused, PausedBy: s.PausedBy, Failing: instead(s.Failing, hiddenError), FailingSince: s.FailingSince,
		SubscriptionSpec: sentenceOf(&s.SubscriptionSpec),
	}
}

// sentenceOf returns when a trigger fires and what it does, without its texts and args.
func sentenceOf(s *trigger.SubscriptionSpec) trigger.SubscriptionSpec {
	out := trigger.SubscriptionSpec{
		Title: s.Title, Disabled: s.Disabled, On: s.On, If: s.If, When: s.When, For: s.For, Idle: s.Idle, Feed: s.Feed, Compact: s.Compact, Digest: s.Digest,
		BotID: s.BotID, Mode: s.Mode, ToColumn: s.ToColumn, Do: shownAction(s.Do), Consume: s.Consume, Rank: s.Rank,
		MaxPerMinute: s.MaxPerMinute, MaxPerCard: s.MaxPerCard, Approve: s.Approve, Missed: s.Missed, Overlap: s.Overlap, Rounds: s.Rounds,
		WaitForBlockers: s.WaitForBlockers, Order: s.Order, OnLeave: s.OnLeave, Outsiders: s.Outsiders,
	}
	if exprtext.ReadsAny(s.When, "event.data") { // the condition quotes the data that it expects
		out.When = "has(event.data)"
	}
	for moment, action := range s.Then.All() {
		*out.Then.At(moment) = shownAction(action)
	}
	return out
}

func shownAction(a *trigger.CardAction) *trigger.CardAction {
	if a == nil {
		return nil
	}
	out := &trigger.CardAction{
		Move: a.Move, AddLabels: a.AddLabels, RemoveLabels: a.RemoveLabels, Assign: a.Assign, Unassign: a.Unassign,
		Due: a.Due, Lock: a.Lock, LockReason: a.LockReason, Comment: instead(a.Comment, hiddenText),
	}
	if c := a.Create; c != nil {
		out.Create = &trigger.NewCard{BoardID: c.BoardID, Column: c.Column, Title: hiddenText, Issue: c.Issue}
	}
	return out
}

// shownPause hides the note of an automatic pause, which quotes the bot's error.
func shownPause(p *trigger.Pause) trigger.Pause {
	out := trigger.Pause{TenantID: p.TenantID, BotID: p.BotID, By: p.By, At: p.At, Until: p.Until, Revision: p.Revision, AdminOnly: p.AdminOnly, Cause: p.Cause}
	switch {
	case p.By == trigger.PausedByTriggerd:
		out.Note = "it accepts no requests at the moment"
	case MayEnd(p.By):
		out.Note = p.Note
	}
	return out
}

// SeesAll reports whether members see a row's errors, requests and run.
func SeesAll(row *trigger.Effect) bool { return row.Members == trigger.MemberOwn }

// Row returns a row as members see it.
func Row(r *trigger.Effect) trigger.Effect {
	if SeesAll(r) {
		out := *r
		out.ForMember = true
		return out
	}
	out := trigger.Effect{
		ForMember: true,

		ID: r.ID, TenantID: r.TenantID, Key: r.Key, Kind: r.Kind, Lane: r.Lane, Members: r.Members, Feed: r.Feed, Bulk: r.Bulk, Person: r.Person,
		SubscriptionID: r.SubscriptionID, SubscriptionRevision: r.SubscriptionRevision, BotID: r.BotID,
		ProjectionID: r.ProjectionID, HookID: r.HookID, LaunchID: r.LaunchID, HasThen: r.HasThen,
		EventSeq: r.EventSeq, CardID: r.CardID, CardRev: r.CardRev, Event: Event(&r.Event),
		State: r.State, Outcome: r.Outcome, Reason: r.Reason, Skipped: r.Skipped, Undeclared: r.Undeclared, Left: r.Left, MadeGoodBy: r.MadeGoodBy,
		Timer: r.Timer, Idle: r.Idle, OrderKey: r.OrderKey, Rank: r.Rank, Preceded: r.Preceded, Postponed: r.Postponed, KnownAnswer: r.KnownAnswer,
		Consume: r.Consume, ConsumeMarked: r.ConsumeMarked, LaunchAnyway: r.LaunchAnyway, ArgsDigest: r.ArgsDigest,
		Attempts: r.Attempts, Generation: r.Generation, Retries: r.Retries, Replay: r.Replay, MaybeSent: r.MaybeSent,
		ClaimID: r.ClaimID, Slot: r.Slot, CountedOn: r.CountedOn, Metered: r.Metered, Busy: r.Busy,
		CreatedAt: r.CreatedAt, UpdatedAt: r.UpdatedAt, NotBefore: r.NotBefore, DueAt: r.DueAt, FiredAt: r.FiredAt, ClaimedAt: r.ClaimedAt,
		FailingSince: r.FailingSince, DeliveryStartedAt: r.DeliveryStartedAt, DoubtUntil: r.DoubtUntil, DoneAt: r.DoneAt, AnnounceAt: r.AnnounceAt,
	}
	if r.Job() == trigger.JobEvent { // its line is named after a link in the event's data
		out.OrderKey = ""
	}
	if c := r.Cue; c != nil {
		out.Cue = &trigger.Cue{Moment: c.Moment, Generation: c.Generation, Step: c.Step, Rejected: c.Rejected, StartedAt: c.StartedAt}
	}
	if run := r.Run; run != nil {
		out.Run = &trigger.Run{State: run.State, StartedAt: run.StartedAt, HeardAt: run.HeardAt, StopBy: run.StopBy, StopAt: run.StopAt}
	}
	for _, e := range r.Errors {
		out.Errors = append(out.Errors, trigger.AttemptError{
			At: e.At, Attempt: e.Attempt, Message: cmp.Or(e.MemberMessage, hiddenError), MemberMessage: e.MemberMessage,
			Subscription: e.Subscription, Evaluation: instead(e.Evaluation, hiddenError),
		})
	}
	for _, h := range r.History {
		out.History = append(out.History, trigger.HistoryEntry{
			ID: h.ID, Action: h.Action, By: h.By, At: h.At, CardRev: h.CardRev, From: h.From, Outcome: h.Outcome, Reason: h.Reason, Attempts: h.Attempts,
		})
	}
	return out
}

// Event returns an event as members see it: with its change of a card, and without its data.
func Event(e *trigger.Event) trigger.Event {
	out := trigger.Event{
		TenantID: e.TenantID, Seq: e.Seq, Source: e.Source, LoggedAt: e.LoggedAt, Fires: e.Fires, Requires: e.Requires,
		BoardEvent: e.BoardEvent, LateComment: e.LateComment,
	}
	out.Webhook = nil
	var r trigger.EffectReport
	if trigger.IsEffectEvent(e.Kind) && json.Unmarshal([]byte(e.Payload), &r) == nil {
		shown := trigger.EffectReport{Effect: r.Effect, Kind: r.Kind, State: r.State, Reason: r.Reason, Subscription: r.Subscription, Bot: r.Bot, EventSeq: r.EventSeq}
		out.Payload, _ = trigger.EncodeJSON(shown) // it has only strings and numbers
	}
	return out
}

// Card returns a card without the args that a promotion has written onto it, and without its events' data.
func Card(c *tracker.Card) tracker.Card {
	out := *c
	out.BotArgs = nil
	out.Pending = slices.Clone(c.Pending)
	for i := range out.Pending {
		out.Pending[i].Webhook = nil
	}
	return out
}
