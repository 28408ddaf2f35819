package ops

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PendingChange is a keyed card's first change in card_outbox that has yet to be applied.
type PendingChange struct {
	Version  int64     `json:"version,omitempty" doc:"absent if the version can't be read"`
	State    string    `json:"state" enum:"new,waiting,rejected"`
	Cause    string    `json:"cause,omitempty" doc:"why the change waits or was rejected"`
	Since    time.Time `json:"since,omitempty,omitzero" doc:"when the change began to wait"`
	Document string    `json:"document" doc:"the _id of the change in card_outbox"`
	Text     string    `json:"text" doc:"all of this in a sentence"`
}

// PendingChangeOf returns the change for which a card's timers would wait, or nil. card may be nil. It sends no command
// unless the card is keyed.
func PendingChangeOf(ctx context.Context, store trigger.Store, card *tracker.Card) (*PendingChange, error) {
	outbox := storeports.Of(store).PendingChanges
	if outbox == nil || card == nil || card.AppKey == "" {
		return nil, nil
	}
	byKey, err := outbox.PendingVersions(ctx, card.TenantID, []string{card.AppKey})
	pending := byKey[card.AppKey]
	version := pending.Next(card.Version)
	switch {
	case err != nil:
		return nil, err
	case pending.Unversioned: // it may be the change that the others lack
		version = 0
	case version == 0:
		return nil, nil
	}
	doc, found, err := outbox.PendingDocument(ctx, card.TenantID, card.AppKey, version)
	if err != nil || !found {
		return nil, err
	}
	change := &PendingChange{Version: version, Cause: doc.Cause, Since: doc.Since, Document: doc.ID}
	subject := "A change without a valid version"
	if version > 0 {
		subject = fmt.Sprintf("The change with version %d", version)
	}
	switch {
	case doc.Rejected:
		change.State = "rejected"
		change.Text = fmt.Sprintf("%s was rejected (%s). Its _id in card_outbox is %s.", subject, doc.Cause, doc.ID)
	case doc.Cause != "":
		change.State = "waiting"
		change.Text = fmt.Sprintf("%s can't be applied yet (%s). Its _id in card_outbox is %s.", subject, doc.Cause, doc.ID)
	default:
		change.State = "new"
		change.Text = subject + " is in card_outbox, and has yet to be applied."
	}
	return change, nil
}
