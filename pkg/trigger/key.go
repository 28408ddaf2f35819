package trigger

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// A row's id contains its event's seq, which starts to repeat when an old copy of the data is put
// back. Its key is the id with a UUID of the event in place of the seq, so it names one change.

const boardEIDPrefix = string(SourceBoard) + ":"

// keyScanPage is how many rows one read of scanForKey returns.
const keyScanPage = 1000

var (
	// keyForm matches a key without its generation. Its groups are the tenant, the event's UUID and the rest.
	keyForm = lazyregexp.MustCompile(`^([^/]+)/([0-9a-f-]{36})([|>!].*)$`)
	// boardEIDForm matches the results of tracker.NewBoardEID, which have a UUID of version 7.
	boardEIDForm = lazyregexp.MustCompile(`^` + boardEIDPrefix + `[0-9a-f-]{14}7[0-9a-f-]{21}$`)
)

// NewKey returns the Key for a new row. It does not depend on the event's seq.
func (e *Effect) NewKey() string {
	return e.TenantID + "/" + eventUUID(&e.Event) + strings.TrimPrefix(e.ID, e.Event.ID())
}

// eventUUID returns the random UUID of a card's change. Any other event gets a hash, as a UUID of
// version 8. That includes its card and time, because its EID may contain a row's id.
func eventUUID(e *Event) string {
	if boardEIDForm.MatchString(e.EID) {
		return strings.TrimPrefix(e.EID, boardEIDPrefix)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %d", e.EID, e.CardID, e.At.UnixMilli()))
	sum[6] = sum[6]&0x0f | 0x80 // version
	sum[8] = sum[8]&0x3f | 0x80 // variant
	return fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16])
}

// BaseKey returns the idempotency key without the generation. Derive from it, not from the id,
// whatever identifies the row outside triggerd.
func (e *Effect) BaseKey() string { return cmp.Or(e.Key, e.ID) }

// keyClaimPrefix begins the claim in the report URL of a row with a Key, unless its bot fetches it.
const keyClaimPrefix = "key-"

// keyClaim ties a report URL to the row's key. It is in the URL's claim, which older replicas
// ignore for such bots, so the URL survives a rollback.
func (e *Effect) keyClaim() string {
	sum := sha256.Sum256([]byte(e.Key))
	return keyClaimPrefix + hex.EncodeToString(sum[:8])
}

// ErrOtherLaunch says that a report URL is for a launch that had the row's id before a restore.
var ErrOtherLaunch = fmt.Errorf("the report URL belongs to another launch: %w", ErrStop)

// CheckClaim returns ErrOtherLaunch if the claim of a report URL was issued for another key.
func (e *Effect) CheckClaim(claim string) error {
	if strings.HasPrefix(claim, keyClaimPrefix) && claim != e.keyClaim() {
		return ErrOtherLaunch
	}
	return nil
}

// KeyResolver is the part of a store that ResolveEffectID reads.
type KeyResolver interface {
	EventLog
	EffectList(ctx context.Context, q EffectQuery) ([]Effect, error)
}

// ResolveEffectID returns the id of the row that has an idempotency key, of any generation. It
// returns an id unchanged, without a read. If it finds no such key, the error is tracker.ErrNotFound.
func ResolveEffectID(ctx context.Context, store KeyResolver, tenantID, idOrKey string) (string, error) {
	key, _, _ := strings.Cut(idOrKey, "#")
	parts := keyForm.FindStringSubmatch(key)
	if parts == nil || parts[1] != tenantID {
		return key, nil
	}
	if IsHashedKey(key) {
		return findHashedKey(ctx, store, tenantID, key)
	}
	rest := parts[3]
	subscriptionID, _, _ := strings.Cut(rest[1:], ">")
	q := EffectQuery{TenantID: tenantID, Limit: keyScanPage, Fields: []string{"key", "event_seq"}}
	if rest[0] == '|' {
		q.SubscriptionID = subscriptionID
	}
	eid := boardEIDPrefix + parts[2]
	if !boardEIDForm.MatchString(eid) {
		return "", fmt.Errorf("effect %s: %w", key, tracker.ErrNotFound)
	}
	seqs, err := store.EventSeqsByEID(ctx, tenantID, []string{eid})
	if err != nil {
		return "", err
	}
	if seq, logged := seqs[eid]; logged {
		return EventID(tenantID, seq) + rest, nil
	}
	// The row may have outlived its event. Then it is older than the log's first event (R4, retention).
	first, err := store.EventRefs(ctx, tenantID, 0, seqMax, 1)
	if err != nil {
		return "", err
	}
	if len(first) == 0 {
		return scanForKey(ctx, store, q, key, seqMax)
	}
	return scanForKey(ctx, store, q, key, first[0].Seq)
}

// IsHashedKey reports whether a key has a hash of its event, which is then no change of a card. The log can't find such
// an event, so the stores index these keys.
func IsHashedKey(key string) bool {
	const versionAt = 14 // in a UUID
	_, uuid, _ := strings.Cut(key, "/")
	return len(uuid) > versionAt && uuid[versionAt] == '8'
}

func findHashedKey(ctx context.Context, store KeyResolver, tenantID, key string) (string, error) {
	rows, err := store.EffectList(ctx, EffectQuery{TenantID: tenantID, HashedKey: key, Fields: []string{"key"}})
	if err != nil {
		return "", err
	}
	if len(rows) == 0 {
		return "", fmt.Errorf("effect %s: %w", key, tracker.ErrNotFound)
	}
	return rows[len(rows)-1].ID, nil
}

// seqMax is the highest seq that an event's id has room for.
const seqMax = 999_999_999_999

// scanForKey reads the pages of a query until it finds the key, or a page reaches the seq. An index
// of all keys would slow down every launch (ADR 11).
func scanForKey(ctx context.Context, store KeyResolver, q EffectQuery, key string, until int64) (string, error) {
	for {
		rows, err := store.EffectList(ctx, q)
		if err != nil {
			return "", err
		}
		for i := range rows {
			if rows[i].Key == key {
				return rows[i].ID, nil
			}
		}
		if len(rows) < q.Limit || rows[len(rows)-1].EventSeq >= until {
			return "", fmt.Errorf("effect %s: %w", key, tracker.ErrNotFound)
		}
		q.AfterID = rows[len(rows)-1].ID
	}
}

// These mark projections and hooks in short ids, since a subscription may have the same name.
const (
	projectionPrefix = "projection:"
	hookPrefix       = "hook:"
)

var thenSuffix = lazyregexp.MustCompile(`^[a-z-]+-[0-9]+-(launch)?[0-9]+$`)

// ShortID returns a row's id as people write it within a tenant: "12/ship" for event 12 and
// the subscription ship, "12/projection:plan" for a projection, and "12" for an event that
// could not be matched. What the hook issues writes to GitHub is "12/hook:issues", and what it tells
// there about the launch 12/ship is "12/hook:issues:ship". An action of its `then` is
// "12/ship:started-0-0". ParseShortID reads it. An idempotency key without a seq is returned unchanged.
func ShortID(effectID string) string {
	i := strings.IndexAny(effectID, "|>!")
	if i < 0 || keyForm.MatchString(effectID) {
		return effectID
	}
	_, digits, _ := strings.Cut(effectID[:i], "/")
	seq := strings.TrimLeft(digits, "0")
	if digits != "" && seq == "" { // the row of a webhook has no event
		return effectID
	}
	id, subscription, tells := strings.Cut(effectID[i+1:], ">")
	switch name := tracker.NameOf(id); {
	case effectID[i] == '|' && tells:
		return seq + "/" + name + ":" + subscription
	case effectID[i] == '|':
		return seq + "/" + name
	case tells && subscription == "":
		return seq + "/" + hookPrefix + name
	case tells:
		return seq + "/" + hookPrefix + name + ":" + tracker.NameOf(subscription)
	case effectID[i] == '>':
		return seq + "/" + projectionPrefix + name
	}
	return seq
}

// ShortIDParts are the parts of a short id: the event's seq, and names. An event that could not be
// matched has no names. With a hook, the subscription is that of the launch that is told.
type ShortIDParts struct {
	Seq                            int64
	Subscription, Projection, Hook string
	// Then is the end of the id of a `then` row (ThenID).
	Then string
}

// ParseShortID returns the parts of a short id.
func ParseShortID(short string) (parts ShortIDParts, ok bool) {
	digits, name, named := strings.Cut(short, "/")
	n, err := strconv.ParseUint(digits, 10, 40)
	if err != nil || n == 0 {
		return ShortIDParts{}, false
	}
	parts.Seq = int64(n)
	if !named {
		return parts, true
	}
	if projection, ok := strings.CutPrefix(name, projectionPrefix); ok {
		parts.Projection = projection
		return parts, tracker.ValidName(projection)
	}
	hook, ok := strings.CutPrefix(name, hookPrefix)
	if !ok {
		subscription, then, isThen := strings.Cut(name, ":")
		parts.Subscription = subscription
		parts.Then = then
		return parts, tracker.ValidName(subscription) && (!isThen || thenSuffix.MatchString(then))
	}
	hook, subscription, tells := strings.Cut(hook, ":")
	parts.Hook, parts.Subscription = hook, subscription
	return parts, tracker.ValidName(hook) && (!tells || tracker.ValidName(subscription))
}

// IdempotencyKey returns the key that is sent to the bot: BaseKey, followed by
// "#<generation>" if an operator ran the row again.
func (e *Effect) IdempotencyKey() string {
	if e.Generation == 0 {
		return e.BaseKey()
	}
	return e.BaseKey() + "#" + strconv.Itoa(e.Generation)
}
