package pgreader

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// neededLasts is how long a replica without a database reports that a timer has needed one. Waiting timers ask more often.
const neededLasts = 2 * time.Minute

// Timers tells due timers and sweeps what their cards have pending in PostgreSQL (W17, waits). It needs no lease.
type Timers struct {
	// Database is nil on a replica without its URL. The timers of the tenants that PostgreSQL feeds then wait.
	Database pgoutbox.Database
	Cards    tracker.CardReader
	// Tenant returns a tenant, also a missing one. The result may be a few seconds old.
	Tenant func(ctx context.Context, id string) (*trigger.Tenant, error)

	neededAt atomic.Pointer[time.Time]
}

var _ cardoutbox.VersionReader = (*Timers)(nil)

// Setting returns the value for the replica's heartbeat.
func (t *Timers) Setting() pgoutbox.Setting {
	if t.Database != nil {
		return pgoutbox.Configured
	}
	if at := t.neededAt.Load(); at != nil && time.Since(*at) < neededLasts {
		return pgoutbox.Needed
	}
	return ""
}

// PendingVersions implements cardoutbox.VersionReader. A card counts as Truncated, so that its timers wait, if it is
// stuck or about to be imported, its tenant is not imported, or the database can't be asked.
func (t *Timers) PendingVersions(ctx context.Context, tenantID string, keys []string) (map[string]cardoutbox.Pending, error) {
	tenant, err := t.Tenant(ctx, tenantID)
	if err != nil || !tenant.Postgres {
		return nil, err
	}
	if t.Database == nil {
		t.neededAt.Store(new(time.Now()))
		return allUnknown(keys), nil
	}
	byKey, err := t.ask(ctx, tenantID, keys)
	if isOfDatabase(err) { // the reader logs and reports it
		return allUnknown(keys), nil
	}
	return byKey, err
}

func allUnknown(keys []string) map[string]cardoutbox.Pending {
	byKey := make(map[string]cardoutbox.Pending, len(keys))
	for _, key := range keys {
		byKey[key] = cardoutbox.Pending{Truncated: true}
	}
	return byKey
}

// ask compares the cards that have nothing pending, because a restore of either side leaves no note. It imports those
// that differ both before and after their read: a change that is applied meanwhile makes them differ once.
func (t *Timers) ask(ctx context.Context, tenantID string, keys []string) (map[string]cardoutbox.Pending, error) {
	before, err := t.Database.Cards(ctx, tenantID, keys)
	if err != nil {
		return nil, err
	}
	byKey := make(map[string]cardoutbox.Pending, len(keys))
	var settled []string // ids of cards
	for _, key := range keys {
		byKey[key] = pendingOf(before[key])
		if isSettled(before[key]) {
			settled = append(settled, tracker.KeyedCardID(key))
		}
	}
	if len(settled) == 0 {
		return byKey, nil
	}
	cards, err := t.Cards.CardsGet(bytelimit.Bare(ctx), tenantID, settled)
	if err != nil {
		return nil, err
	}
	var differing []string
	for _, card := range cards {
		if !card.Deleted && differs(card, before[card.AppKey]) {
			differing = append(differing, card.AppKey)
		}
	}
	if len(differing) == 0 {
		return byKey, nil
	}
	after, err := t.Database.Cards(ctx, tenantID, differing)
	if err != nil {
		return nil, err
	}
	var imports []string
	for _, key := range differing {
		isUnchanged := after[key].Version == before[key].Version && after[key].Rev == before[key].Rev
		if isSettled(after[key]) && isUnchanged {
			imports = append(imports, key)
		}
		byKey[key] = cardoutbox.Pending{Truncated: true}
	}
	if len(imports) > 0 {
		err = t.Database.ImportCards(ctx, tenantID, imports)
	}
	return byKey, err
}

// pendingOf translates the schema's view. A change keeps the position of its note, so positions cover the outbox too.
func pendingOf(card pgoutbox.Card) cardoutbox.Pending {
	switch {
	case !card.TenantImported, card.StuckBecause != "":
		return cardoutbox.Pending{Truncated: true}
	case card.IsPending:
		return cardoutbox.Pending{FirstNote: max(card.PendingFrom, 1), LastNote: max(card.Mark, card.PendingFrom, 1)}
	}
	return cardoutbox.Pending{LastNote: card.Mark}
}

// isSettled reports whether the schema takes triggerd's card for up to date.
func isSettled(card pgoutbox.Card) bool {
	return card.TenantImported && !card.IsPending && card.StuckBecause == ""
}

// differs reports whether one side has lost a change, or triggerd a result that the application has stored.
func differs(card *tracker.Card, theirs pgoutbox.Card) bool {
	return theirs.Absent || theirs.Version != card.Version || theirs.Rev > card.Rev
}
