package inbound

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Feed applies the reports of one hook. It is the only path from any tracker to a card. Each call may be repeated.
type Feed struct {
	Cards
	Hook *trigger.Hook
	// Follow may be nil.
	Follow *trigger.HookFollow
	// Trust, if set, looks up the access of people.
	Trust trigger.TrustChecker
	// Reader is set if the tracker can be asked.
	Reader provider.IssueReader
	// Defers is set while a webhook awaits its response. What needs a request then fails with ErrLookUp.
	Defers bool
	// Interrupted, if set, lets a reading of changed files continue an earlier one.
	Interrupted *InterruptedFiles

	// feedOf, if set, returns the Feed of another hook.
	feedOf func(*trigger.Hook) (Feed, error)
}

// ErrLookUp says that a webhook needs a request to the tracker. Pass the webhook to Handler.Defer.
var ErrLookUp = errors.New("the delivery needs a look-up")

// Result is what a report has changed.
type Result struct {
	// CardID is empty if the report concerns no card. Refusal may then say why.
	CardID  string
	Refusal error
	// Kind is that of the last event, and Seq its number in the log, if that is known.
	Kind tracker.Kind
	Seq  int64
	// Events counts the events, apart from imports.
	Events int64
	// Commented is set if a comment was added.
	Commented bool
}

// Delivered applies the report of a webhook.
func (f Feed) Delivered(ctx context.Context, deliveryID string, r *provider.Report) (Result, error) {
	a := f.applier(r)
	a.deliveryID = deliveryID
	err := a.apply(ctx, a.delivered)
	return a.Result, err
}

// Found applies a report that a poll has asked for at a time.
func (f Feed) Found(ctx context.Context, r *provider.Report, asked time.Time) (Result, error) {
	a := f.applier(r)
	a.polled = true
	err := a.apply(ctx, a.found(asked))
	return a.Result, err
}

// applier applies one report.
type applier struct {
	Feed
	Result
	report *provider.Report
	m      mirror.Mapping
	// deliveryID is that of the report's webhook.
	deliveryID string
	// news and asked are set for a report that was asked for, and polled if no webhook has led to that.
	news   *provider.Period
	asked  time.Time
	polled bool
	// oldUntil is the result of connectedAgainAt.
	oldUntil time.Time
	// idleFrom is as in closing.Query.
	idleFrom time.Time
	// wanted is set if the issue gets a card even if nothing has happened to it.
	wanted bool
	// history is that of the issue, if the tracker was asked.
	history []provider.Action
	// pullEntries are the parts of the pull request that the card is, if the tracker was asked.
	pullEntries []entry
	// remarks are its reviews and inline comments that can only be minor activity.
	remarks []provider.Action
	// entries are still to be applied. amidChanges is set while changes are to follow, and unrelayed if an entry has
	// then left its event on the card.
	entries                []entry
	amidChanges, unrelayed bool
	// commentErr is the error of a comment. It holds up the later comments, but no change.
	commentErr error

	// lastEID identifies the last event.
	lastEID string
	// created is set if the card is new, and imported if an event says that it was imported.
	created, imported bool
	// otherText is set if the card may have another text than the authors of the report's comments saw.
	otherText bool
	// read is the report's pull request with its feedback, if that was read.
	read *tracker.PullRequest
	// reviewed has the link keys of the pull requests whose reviews were read for this report.
	reviewed []string
	// stored has the comments that were read last, by their card's incarnation.
	stored map[string][]tracker.Comment
}

// feed returns the Feed of a hook. follow and reader may be nil.
func (h *Handler) feed(hook *trigger.Hook, follow *trigger.HookFollow, reader provider.IssueReader) Feed {
	return Feed{Cards: h.Cards, Hook: hook, Follow: follow, Trust: h.Trust, Reader: reader, Interrupted: &h.interrupted, feedOf: h.readingFeed}
}

func (f Feed) applier(r *provider.Report) *applier {
	hook := f.Hook
	info := providers.Of(&hook.HookSpec).Info()
	f.Follow = cmp.Or(f.Follow, &trigger.HookFollow{})
	if f.Defers {
		f.Labels = deferredLabels{}
	}
	a := &applier{Feed: f, report: r, m: mirror.NewMapping(hook, info, f.Follow)}
	a.m.OnlyExisting = a.scope().OnlyExisting
	r.Issue.Provider = info.Name
	markBots(hook, r)
	return a
}

// markBots marks the accounts that a hook lists as bots.
func markBots(hook *trigger.Hook, r *provider.Report) {
	markBot := func(p *provider.Person) { p.Bot = p.Bot || tracker.ContainsFold(hook.BotAccounts, p.Login) }
	markBot(&r.Issue.Author)
	for i := range r.Actions {
		markBot(&r.Actions[i].By)
	}
	for i := range r.Others {
		markBot(&r.Others[i].By)
	}
	for i := range r.Comments {
		markBot(&r.Comments[i].By)
	}
}

func (a *applier) scope() provider.CardScope {
	if a.report.Card != nil {
		return *a.report.Card
	}
	issue := &a.report.Issue
	return provider.CardScope{ID: provider.CardID(a.Hook, issue.ID), OnlyExisting: !a.Hook.Follows(issue.Repo)}
}

// card returns the report's card. If there is none, it returns nil, and DeletedSince.
func (a *applier) card(ctx context.Context) (card *tracker.Card, deleted time.Time, err error) {
	card, err = tracker.CardGet(ctx, a.Store, a.Hook.TenantID, a.scope().ID)
	if errors.Is(err, tracker.ErrNotFound) || (err == nil && card.Deleted) {
		card = nil
		deleted, err = DeletedSince(ctx, a.Store, a.Hook.TenantID, a.scope().ID)
	}
	return card, deleted, err
}

func (a *applier) apply(ctx context.Context, changes plan) error {
	r := a.report
	switch {
	case r.Issue.URL != "" && !a.Hook.IsOn(r.Issue.URL): // a server tells nothing about others
		return nil
	case r.OwnCard:
		return a.applyOwnAndLinked(ctx)
	case r.Pull != nil:
		return a.applyLinked(ctx)
	case r.Issue.ID == "" && r.Card == nil:
		return tracker.Fieldf("id", "is missing")
	case r.Issue.PullRequest && !r.Partial:
		return a.applyOwnPull(ctx, changes)
	}
	return a.applyIssue(ctx, changes)
}

// applyIssue applies the report to the card of its issue.
func (a *applier) applyIssue(ctx context.Context, changes plan) error {
	r := a.report
	now, err := mirror.SnapshotOf(r)
	if err != nil {
		return err
	}
	if r.Single && ChangesIssue(r) && !isBotsActivity(r) {
		if err := a.applyUnlessInDoubt(ctx, now); !errors.Is(err, errDoubt) {
			return err
		}
	}
	card, deleted, err := a.card(ctx)
	if err != nil {
		return err
	}
	before := cmp.Or(card, &tracker.Card{}).AuthorEdit
	if card != nil {
		a.CardID = card.ID
	}
	a.oldUntil = a.connectedAgainAt(card)
	if card, err = a.importAgain(ctx, card, now); err != nil {
		return err
	}
	edits, err := a.editsOfComments(ctx, card)
	if err == nil && a.onlyRevises() { // first, because a retry finds no edit once the card has the text
		err = applyEntries(ctx, card, edits)
	}
	if err != nil {
		return err
	}
	if err := a.revise(ctx, card); err != nil || a.onlyRevises() {
		return err
	}
	if a.news == nil && a.Reader != nil {
		if card, err = a.resolveDoubt(ctx, now, card, deleted); err != nil {
			return err
		}
	}
	editsBody := card != nil && card.Body != now.Issue.Body
	planned := changes(now, card, deleted)
	if err := a.markForgottenWrites(ctx, planned); err != nil {
		return err
	}
	a.entries = inOrder(a.commentEntries(now, before, editsBody), a.otherEntries(card, deleted, planned), edits)
	if card, err = a.change(ctx, card, planned); err != nil || card == nil {
		return err
	}
	a.CardID = card.ID
	if err := applyEntries(ctx, card, a.entries); err != nil {
		return err
	}
	return cmp.Or(a.noteReopening(ctx, card), a.commentErr)
}

// change applies the blockers and the changes, relays their events, and returns the card; nil if there is none.
// Blockers come before any event is relayed, so that a launch waits for them.
func (a *applier) change(ctx context.Context, card *tracker.Card, changes []*mirror.Change) (*tracker.Card, error) {
	if err := a.applyBlockers(ctx, card); err != nil {
		return nil, err
	}
	isNew := card == nil
	card, err := a.merge(ctx, card, changes)
	if err == nil && isNew && card != nil {
		a.created = true
		err = a.applyBlockers(ctx, card) // a concurrent report may have created the card
	}
	mayRepeat := err == nil && a.report.Single && len(changes) > 0 // an earlier attempt may have left its event
	if a.Kind != "" || a.unrelayed || mayRepeat {
		seqs, _ := a.Board.Relay.Card(ctx, a.Hook.TenantID, a.scope().ID) // after an error, the sweeper relays the events
		a.Seq = seqs[a.lastEID]
	}
	return card, err
}

// merge applies the changes and the entries between them in order, and returns the card; nil if there is none.
func (a *applier) merge(ctx context.Context, card *tracker.Card, changes []*mirror.Change) (*tracker.Card, error) {
	for _, d := range changes {
		if err := a.applyEntriesBefore(ctx, card, d); err != nil {
			return nil, err
		}
		d.Polled = a.polled
		if a.Hook.SyncsBlockers() {
			d.FirstBlockers = a.report.Blockers
		}
		changed, err := a.Apply(ctx, a.Hook.TenantID, a.scope().ID, a.m, d)
		switch {
		case errors.Is(err, mirror.ErrNewStatus): // a later report has the status as its issue's
			a.Refusal = err
			continue
		case errors.Is(err, ErrGone), errors.Is(err, mirror.ErrDeleted), errors.Is(err, mirror.ErrNoCard):
			a.Refusal = err
			return nil, nil //nolint:nilnil // as documented
		case err != nil:
			return nil, err
		}
		card = changed.Card
		a.count(changed.Event)
	}
	return card, nil
}

func (a *applier) count(e *tracker.BoardEvent) {
	if e == nil || e.Kind == "" {
		return
	}
	a.Kind = e.Kind
	a.lastEID = e.EID
	if e.Kind == tracker.KindImported {
		a.imported = true
	} else {
		a.Events++
	}
}
