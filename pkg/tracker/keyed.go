package tracker

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"
)

const (
	// KindTouched events report a CardChange that has changed only the card's version. Triggers can't name the kind.
	KindTouched Kind = "card.touched"
	// ViaApplication is the Actor.Via of a CardChange's event and comment.
	ViaApplication = "application"
	// BotPrefix and a name make the actor of a CardChange a bot, as in bot:migration.
	BotPrefix = "bot:"
	// KeyPrefix and a key name a keyed card, as in key:T-17.
	KeyPrefix = "key:"

	keyedIDPrefix = "key"
	keyedIDBytes  = 16
)

// AppliedChange records a CardChange in its event (E9, card changes).
type AppliedChange struct {
	Version int64 `json:"version"`
	// Position is set for a change from PostgreSQL: that server's time of the write, in microseconds.
	Position int64 `json:"position,omitempty"`
	// Digest tells a repeat from other content with the same version.
	Digest string `json:"digest"`
	// ActiveAt is CardContent.ActiveAt.
	ActiveAt time.Time `json:"active_at,omitempty,omitzero"`
	// Discards is set for an import that has replaced unapplied changes in the outbox. The card's waiting timers then
	// count from the import, because those changes may have ended them (W17, waits).
	Discards bool `json:"discards,omitempty"`
	// NoEcho is set if the card equaled the change's State afterwards. The feed then doesn't launch (W39, the feed).
	NoEcho bool `json:"no_echo,omitempty"`
}

// Number identifies the change among its card's waiting ones. In PostgreSQL, a change waits without a version.
func (c AppliedChange) Number() int64 {
	if c.Position != 0 {
		return c.Position
	}
	return c.Version
}

// KeyedCardID returns the id of the card with an application's key.
func KeyedCardID(key string) string {
	sum := sha256.Sum256([]byte(key))
	return keyedIDPrefix + hex.EncodeToString(sum[:keyedIDBytes])
}

// OfKeyedCard reports whether the event's card is a keyed one. It tests the id, because version 0.9.0 writes
// snapshots without the key.
func (e *BoardEvent) OfKeyedCard() bool {
	digits, prefixed := strings.CutPrefix(e.CardID, keyedIDPrefix)
	return prefixed && len(digits) == hex.EncodedLen(keyedIDBytes) && strings.Trim(digits, "0123456789abcdef") == ""
}

// FromApplication reports whether the event, with its comment, is that of a CardChange.
func (e *BoardEvent) FromApplication() bool { return e.Actor.Via == ViaApplication }

// IsNameless reports whether the actor is the person behind a CardChange without an actor. Its id is ViaApplication.
func (a Actor) IsNameless() bool {
	return a.Kind == ActorHuman && a.Via == ViaApplication && a.ID == ViaApplication
}

// IsReturn reports whether the event brings back a keyed card, as from an archive. Before then has the card outside
// any column.
func (e *BoardEvent) IsReturn() bool {
	return e.Kind == KindMoved && e.FromApplication() && e.Before != nil && e.Before.ColumnID == ""
}

// OriginCause returns the cause of a sweep's or a new timer's event for the card. Those events follow no change, so
// they continue the chain that has created the card. That ends once a person has moved the card.
func (c *Card) OriginCause() (cause Cause) {
	if slices.ContainsFunc(c.Moves, func(m Move) bool { return m.ByPerson }) {
		return cause
	}
	for _, subscriptionID := range c.Origin {
		cause.Chain = append(cause.Chain, CauseLink{SubscriptionID: subscriptionID, CardID: c.ID})
	}
	if len(cause.Chain) > 1 {
		cause.Depth = 1
	}
	return cause
}

// foldPerson returns the form in which assignees are compared.
func foldPerson(name string) string { return Fold(ParsePerson(name)) }

// addVerbatim appends the names that the list lacks under fold, without rewriting them.
func addVerbatim(list, names []string, fold func(string) string) []string {
	for _, name := range names {
		folded := fold(name)
		if folded != "" && !slices.ContainsFunc(list, func(have string) bool { return fold(have) == folded }) {
			list = append(list, name)
		}
	}
	return list
}
