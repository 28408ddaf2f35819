package wording

import (
	"cmp"
	"sync"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has the texts for members, who know neither launches nor bots, and have neither files nor commands.
// Operators keep theirs, which the command line prints and scripts may read.

// memberTexts replace the Text and More of an entry. An empty text keeps the entry's.
type memberTexts struct{ text, more string }

const (
	runOrDiscard = "You can run it anyway, or discard it."
	fixAndRetry  = "Fix the cause, then retry."
)

// ofApplication is for what only the operator can change.
var ofApplication = memberTexts{"it waits for the application", "It continues automatically."}

var memberStatuses = map[Status]Status{
	Held:        {Held.Class, Waiting.Word},
	Unconfirmed: {Unconfirmed.Class, "No response"},
	Started:     {Started.Class, "Sent"},
}

// memberActions replaces entries of Actions.
var memberActions = map[trigger.Action]Action{
	trigger.ActionRelease: {"Run", "ran it", "Queued to run."},
	trigger.ActionConfirm: {"Confirm that it arrived", "confirmed that it arrived", "Confirmed."},
}

var memberCauses = map[waitcause.Code]memberTexts{
	waitcause.AllPaused:     {"the service is paused", "It continues when the pause ends."},
	waitcause.TenantPaused:  {"all your triggers are paused", "It continues when the pause ends."},
	waitcause.BotPaused:     {"sending is paused", "{by} paused it: {note}."},
	waitcause.CircuitOpen:   {"the receiver keeps failing", "The next attempt is at {until}."},
	waitcause.Budget:        {"the daily budget is used up", "It continues after midnight UTC."},
	waitcause.DailyLimit:    {"the daily limit of requests is reached", "It continues after midnight UTC."},
	waitcause.BotFull:       {"the receiver is busy with other requests", "It continues when one of those ends."},
	waitcause.SlotsInDoubt:  {"the receiver may still be busy with earlier requests", "Those got no clear response. Discard one to continue now."},
	waitcause.Rate:          {"the receiver's rate limit allows no request yet", "The limit is {limit}. The request is sent automatically."},
	waitcause.BotBusy:       {"the receiver is busy", "It has asked for fewer requests, and gets them as fast as it accepts them."},
	waitcause.SameCard:      {"the receiver is still working on this card", "It continues when that run ends."},
	waitcause.CardChanges:   {"the card's latest changes have not arrived yet", "The trigger checks the card again once they have."},
	waitcause.WorkerBusy:    ofApplication,
	waitcause.NoWorker:      ofApplication,
	waitcause.Person:        ofApplication,
	waitcause.NoPerson:      ofApplication,
	waitcause.Repository:    ofApplication,
	waitcause.NoRepository:  ofApplication,
	waitcause.BadRepository: ofApplication,
	waitcause.RunnerAbsent:  ofApplication,
	waitcause.Deferred:      {},
	waitcause.Label:         {text: "another trigger has priority for the label"},
	waitcause.CardResults:   {more: "It continues when the application has received them."},
	waitcause.Bulk:          {more: "They are processed one after the other."},
	waitcause.RestorePaused: {more: "The trigger checks the card again when the pause ends."},
	waitcause.BlockerCycle:  {"the cards that block this one also block each other", runOrDiscard},

	"not_due":       {more: "The conditions must stay true until then."},
	"order":         {"an earlier request must be sent first", "The trigger sends its requests in order."},
	"blocked":       {"other cards block this one", "It continues when those are finished."},
	"unconnected":   {more: runOrDiscard},
	"unwarned":      {more: runOrDiscard},
	"answered":      {more: runOrDiscard},
	"issue_open":    {more: runOrDiscard},
	"paused":        {more: "{paused_by} paused it: {paused_why}. When you resume the trigger, you can run or discard what has waited."},
	"storm":         {more: "It was paused automatically. When you resume the trigger, you can run or discard what has waited."},
	"disabled":      {"the trigger was switched off first", runOrDiscard},
	"deleted":       {"the trigger was deleted first", runOrDiscard},
	"changed":       {"the card no longer matches the trigger", runOrDiscard},
	"bot_deleted":   {"its webhook or Slack channel was deleted", runOrDiscard},
	"no_body":       {"the trigger was deleted, or now sends elsewhere", runOrDiscard},
	"approval":      {"the trigger requires approval for each run", "Run it, or discard it."},
	"outsider":      {more: "Read the card, then run it or discard it."},
	"outsider_edit": {more: "Read the card, then run it or discard it."},
	"not_planned":   {"a card that blocks this one was closed as not planned", runOrDiscard},
	"rounds":        {"it has run too often without a person's comment or review", runOrDiscard},
	"card_limit":    {"the trigger reached its daily limit for this card", "The limit is {per_card}. " + runOrDiscard},
}

// memberEntries has the texts for the entries of the other tables that members would not understand.
var memberEntries = sync.OnceValue(func() map[Entry]memberTexts {
	texts := map[Entry]memberTexts{
		states[trigger.StateClaimed]:   {},
		states[trigger.StateFailed]:    {more: fixAndRetry},
		states[trigger.StateHeld]:      {"it waits for a decision", runOrDiscard},
		states[trigger.StateReconcile]: {"there was no clear response, so it is unknown whether the request arrived", "Check the receiver. Then confirm that the request arrived, or send it again."},

		awaitsCard: {"the event waits for its card", awaitsCard.More},

		takenBack: {}, stoppedLeft: {}, idleTimer: {more: "A person's change or comment postpones it."},
		resumed: {more: "It has been resumed, so this runs within seconds."},

		outcomes[trigger.OutcomeLaunched]:             {text: "the request was delivered{confirmed}"},
		outcomes[trigger.OutcomePromoted]:             {text: "the card was assigned"},
		outcomes[trigger.OutcomeAlreadyPromoted]:      {text: "the card was already assigned, so it was not moved"},
		outcomes[trigger.OutcomeOneShotSpent]:         {"another trigger removed the label first", "The label is {labels}."},
		outcomes[trigger.OutcomeLabelTakenOff]:        {text: "the label was removed first"},
		outcomes[trigger.OutcomeSubscriptionDisabled]: {text: "the trigger was switched off"},
		outcomes[trigger.OutcomeNoLongerMatches]:      {more: "The card or the trigger has changed since."},
		outcomes[trigger.OutcomeCardLeft]:             {},
		outcomes[trigger.OutcomeLaunchedSince]:        {text: "a later run for the card has replaced it"},
		outcomes[trigger.OutcomeBotGone]:              {text: "its webhook or Slack channel was deleted"},
		outcomes[trigger.OutcomeLoopCut]:              {more: "Only the actions of triggers led to this change, and they must not start each other forever."},
		outcomes[trigger.OutcomeAnswered]:             {text: "the comment answered a question"},
		outcomes[trigger.OutcomeNoComments]:           {more: "The issue is locked, or its author has blocked the account that comments."},
		outcomes[trigger.OutcomeOtherPull]:            {text: "it is about another pull request"},

		failures[trigger.ReasonExhausted]:      {more: fixAndRetry},
		failures[trigger.ReasonPermanent]:      {more: fixAndRetry},
		failures[trigger.ReasonLeaseExhausted]: {"the server stopped during each attempt", fixAndRetry},

		unfired["actor_not_accepted"]: {text: "the trigger doesn't react to whoever made this change"},
		unfired["already_true"]:       {text: "the card already matched before the triggers could see it"},
		unfired["newer_version"]:      {text: "the trigger waits for an update of the server"},
		unfired["disabled"]:           {text: "the trigger is switched off"},
		unfired["by_schedule"]:        {text: "the trigger runs on a schedule"},
	}
	for code, member := range memberCauses {
		texts[causeEntry(code)] = member
	}
	for reason := range heldByEdit {
		texts[heldByEditEntry(reason)] = memberCauses[waitcause.Code(reason)]
	}
	return texts
})

// forMembers returns an entry of the tables, whose placeholders are not filled in yet, with the texts for members.
func (e Entry) forMembers() Entry {
	if texts, differs := memberEntries()[e]; differs {
		e.Text = cmp.Or(texts.text, e.Text)
		e.More = texts.more
	}
	e.Status = cmp.Or(memberStatuses[e.Status], e.Status)
	return e
}

// forReaderOf returns an entry of the tables with the texts for the reader of a row.
func (e Entry) forReaderOf(row *trigger.Effect) Entry {
	if row.ForMember {
		return e.forMembers()
	}
	return e
}

// For returns the wait with the texts for the reader of a row.
func (w Wait) For(row *trigger.Effect) Wait {
	if row.ForMember && w.member != (Entry{}) {
		w.Entry = w.member
	}
	return w
}

// UnfiredFor is Unfired with the texts for members, or for operators.
func UnfiredFor(answer string, forMember bool) Entry {
	e := unfired[answer]
	if forMember {
		e = e.forMembers()
	}
	e.Answer = answer
	return e
}

// ActionFor returns the texts of a decision for members, or for operators.
func ActionFor(action trigger.Action, forMember bool) Action {
	if texts, differs := memberActions[action]; differs && forMember {
		return texts
	}
	return Actions[action]
}
