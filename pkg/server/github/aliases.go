package github

import (
	"cmp"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/github"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file forwards released names to the packages in internal/provider.

// Provider is GitHub's name on cards and hooks.
const Provider = github.Name

const (
	// BodyMaxBytes is the size of the largest delivery that GitHub sends.
	BodyMaxBytes = github.BodyMaxBytes
	// IssueMaxBytes is the size of the largest delivery that is read.
	IssueMaxBytes = github.IssueMaxBytes
)

// The headers of a delivery.
const (
	HeaderEvent     = github.HeaderEvent
	HeaderDelivery  = github.HeaderDelivery
	HeaderWebhook   = github.HeaderWebhook
	HeaderSignature = github.HeaderSignature
)

// Webhooks authenticates GitHub's webhooks. Package webhook applies them.
type Webhooks struct{ webhooks }

type webhooks = github.Provider

// EveryDefault is how often GitHub is asked what has changed.
const EveryDefault = provider.PollEveryDefault

// Polls reports whether polling is the only way to learn of a hook's changes: it follows a person's
// project, for which GitHub sends no webhooks, or it has accepted none since a time.
func Polls(hook *trigger.Hook, deliveries *trigger.HookState, since time.Time) bool {
	return provider.NoWebhooks(hook, deliveries, since)
}

// Merge returns the tracker.Changer that applies one delivery to its card. Deliveries may arrive in any
// order, or be lost (ADR 20).
//
// If the issue is new and the delivery is not its author's, this only creates the card as
// the author left it. Call Merge a second time for the event of the delivery's action (see
// IssueDelivery.ByAuthor).
func Merge(m Mapping, deliveryID string, d *IssueDelivery) tracker.Changer {
	return mirror.Merge(mirror.Mapping(m), d.Change(deliveryID))
}

// NewMapping returns the mapping of a hook. follow is what is known of its project, or nil.
func NewMapping(hook *trigger.Hook, follow *trigger.HookFollow) Mapping {
	return Mapping(mirror.NewMapping(hook, github.Provider{}.Info(), follow))
}

// Change returns the delivery as Merge applies it.
func (d *IssueDelivery) Change(deliveryID string) *mirror.Change {
	if d.missed != nil {
		return d.missed
	}
	r := d.Report("", deliveryID)
	snapshot, _ := mirror.SnapshotOf(r) // ParseIssue has checked the issue
	return mirror.Single(deliveryID, snapshot, r.Actions)
}

// Missed returns what deliveries would have reported, had they all arrived. Apply it in this order,
// with Merge and an empty delivery id. card is nil if there is none. Only what still holds is reported,
// once for each field.
//
// It returns a *tracker.FieldError if no card can have what the issue has.
func Missed(m Mapping, card *tracker.Card, f *Found) (out []*IssueDelivery, err error) {
	found, err := f.mirrored(m)
	if err != nil {
		return nil, err
	}
	for _, c := range mirror.Missed(mirror.Mapping(m), card, found) {
		out = append(out, f.Delivery(c))
	}
	return out, nil
}

// Delivery returns a missed change of the issue as a delivery.
func (f *Found) Delivery(c *mirror.Change) *IssueDelivery {
	d := f.snapshot()
	d.Action = string(c.Action)
	d.Sender = userOf(githubapi.Account{Login: c.Sender.Login, Bot: c.Sender.Bot})
	d.Sender.ID, _ = strconv.ParseInt(c.Sender.ID, 10, 64)
	d.missed = c
	return d
}

// Comment translates a comment on the issue. It returns false for one that triggerd has posted.
func (f *Found) Comment(hookID string, c *githubapi.IssueComment) (tracker.Comment, bool) {
	r := repositoryOf(&f.Repository)
	return newComment(r, c).OnCard(hookID, &tracker.External{Provider: Provider, Repo: r.FullName, URL: r.HTMLURL}), !provider.IsOwnComment(c.Body)
}

// Change returns the tracker.Changer that applies the delivery to the blocked issue's card, unless that
// has had a later one.
func (d *DependencyDelivery) Change(hookID, deliveryID string) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		r := d.Blocked.Report(cmp.Or(card, &tracker.Card{}).TenantID, deliveryID)
		return mirror.ChangeBlocker(hookID, deliveryID, r.Actions[0])(card, now)
	}
}

// SetBlockers returns the tracker.Changer that gives a card the blockers that GitHub listed when it was
// asked. What webhooks have reported since then stays. Nil blockers are unknown, and change nothing.
func SetBlockers(hookID string, blockers []githubapi.IssueRef, asked time.Time) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || card.External == nil {
			return nil, nil, nil
		}
		return mirror.ListBlockers(hookID, BlockerCardIDs(card.TenantID, card.External.URL, blockers), asked)(card, now)
	}
}

var (
	// ErrSent says that a change need not be written: GitHub has it already, or the card has changed.
	ErrSent = mirror.ErrSent
	// ErrWriting says that the same field is being written. Retry a little later.
	ErrWriting = mirror.ErrWriting
)

// Unsent returns what GitHub lacks of the card's column and labels. To write a change, apply Sending to the
// card, send the request, and apply Sent, Waits or NotSent. Then call Unsent again.
func Unsent(m Mapping, card *tracker.Card) (writes []Write) {
	for _, w := range mirror.Unsent(mirror.Mapping(m), card) {
		writes = append(writes, Write(w))
	}
	return writes
}

// Sending returns the tracker.Changer that notes a write on the card, before the request.
func Sending(m Mapping, w Write, row string, now time.Time) tracker.Changer {
	return mirror.Sending(mirror.Mapping(m), provider.Write(w), row, now)
}

// NotSent returns the tracker.Changer that takes back what Sending has noted.
func NotSent(w Write) tracker.Changer { return mirror.NotSent(provider.Write(w)) }

// Waits returns the tracker.Changer that notes that the write has to wait for its turn.
func Waits(w Write) tracker.Changer { return mirror.Waits(provider.Write(w)) }

// Sent returns the tracker.Changer that notes GitHub's response. labels are the issue's, if it has them.
func Sent(m Mapping, w Write, at time.Time, labels []githubapi.Label) tracker.Changer {
	return mirror.Sent(mirror.Mapping(m), provider.Write(w), Written(w, at, labels))
}
