package tracker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
)

// pendingPayloadsMaxBytes limits the payloads of a card's pending events, so that the card fits in a document.
// The next change relays them first.
const pendingPayloadsMaxBytes = 1 << 20

// Omission is the reason why an event lacks the payload of its webhook.
type Omission string

// These are the omissions.
const (
	OmittedTooLarge Omission = "too_large"
	OmittedInvalid  Omission = "invalid"
	OmittedSecret   Omission = "secret"
	OmittedOutdated Omission = "outdated"

	OmittedRestricted Omission = "restricted"
)

// Webhook is the webhook that caused an event, on a connection with `payload`.
type Webhook struct {
	// Payload is the body as it was sent. It becomes the event's data when the event enters the log.
	Payload json.RawMessage `json:"payload,omitempty" hidden:"true"`
	Omitted Omission        `json:"omitted,omitempty" enum:"too_large,invalid,secret,outdated,restricted" doc:"why the event lacks the webhook's payload"`
	// Text is the TextDigest of the title and body that the payload has.
	Text string `json:"text,omitempty" hidden:"true"`
	// Sender is the login of who sent the webhook. It is empty for the webhook of a check.
	Sender string `json:"sender,omitempty" hidden:"true"`
	// LookUp is set while the changes come from a request to the tracker, and not from the webhook itself.
	LookUp bool `json:"-"`
}

// TextDigest identifies a card's title and body.
func TextDigest(title, body string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d:%s%s", len(title), title, body))
	return hex.EncodeToString(sum[:16])
}

type webhookKey struct{}

// WithWebhook returns a context whose changes of cards are caused by a webhook. w may be nil.
func WithWebhook(ctx context.Context, w *Webhook) context.Context {
	if w == nil {
		return ctx
	}
	return context.WithValue(ctx, webhookKey{}, *w)
}

// WebhookOf returns a copy of the context's webhook; nil if it has none.
func WebhookOf(ctx context.Context) *Webhook {
	if w, ok := ctx.Value(webhookKey{}).(Webhook); ok {
		return &w
	}
	return nil
}

// EditWebhook returns a context with a changed copy of the context's webhook, if it has one.
func EditWebhook(ctx context.Context, edit func(*Webhook)) context.Context {
	w := WebhookOf(ctx)
	if w != nil {
		edit(w)
	}
	return WithWebhook(ctx, w)
}

// TakeWebhook gives the event the context's webhook, if that caused it. card is the card after the event.
func (e *BoardEvent) TakeWebhook(ctx context.Context, card *Card) {
	if w := WebhookOf(ctx); w != nil && w.caused(e.Actor) {
		e.Webhook = &Webhook{Payload: w.Payload, Omitted: w.Omitted, Text: cmp.Or(w.Text, TextDigest(card.Title, card.Body))}
	}
}

// caused reports whether the webhook is about an actor's change. A look-up also finds other people's changes,
// and a trusted person's event must not get an outsider's payload.
func (w *Webhook) caused(actor Actor) bool {
	switch {
	case !w.LookUp:
		return true
	case actor.Kind == ActorSystem:
		return w.Sender == ""
	}
	return actor.ID == "" || actor.ID == w.Sender
}

// PendingFull reports whether the card's pending events must be relayed before it takes another.
func (c *Card) PendingFull() bool {
	size := 0
	for i := range c.Pending {
		if w := c.Pending[i].Webhook; w != nil {
			size += len(w.Payload)
		}
		size += c.Pending[i].Files.size()
	}
	return len(c.Pending) >= PendingMax || size >= pendingPayloadsMaxBytes
}
