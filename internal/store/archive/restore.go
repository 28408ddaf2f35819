package archive

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// repeatsMax limits Restore.Repeats.
const repeatsMax = 1000

// Restore is one restore of a verified archive. Pass Documents and Finish to a store's Load.
type Restore struct {
	Archive io.Reader
	// Progress is called for each document. An error ends the restore.
	Progress Put
	// Resume leaves launches unpaused.
	Resume bool

	// The other fields are results.

	Summary
	// Repeats has the first launches that were not sent yet according to the archive, and may have been sent
	// since. RepeatCount counts all of them.
	Repeats     []trigger.Effect
	RepeatCount int
	// Timers counts the unfinished timers of keyed cards, and their cards' unfinished rows of sweeps. DueTimers counts
	// those of them that are due, and so may have fired since the backup.
	Timers, DueTimers int
	// EarlierPause is the archive's pause of the fleet, if the restore's pause has replaced one.
	EarlierPause *trigger.Pause
	// Schedules has the triggers whose latest scheduled times may repeat.
	Schedules []Schedule
	// Unmatched is about the number of changes whose launches may not exist yet.
	Unmatched int64
	// Outbox is the number of documents in the event outbox.
	Outbox int
	// CardChanges is the number of documents in card_outbox.
	CardChanges int
	// BoardChanges is the number of documents in board_outbox.
	BoardChanges int
	// Tenants has the ids of the tenants.
	Tenants []string

	slots map[string]bool
}

// Documents calls put for each document to store.
func (r *Restore) Documents(put Put) (err error) {
	r.slots = make(map[string]bool)
	r.Summary, err = Read(r.Archive, func(collection string, raw []byte) (err error) {
		doc := bson.Raw(raw)
		switch collection {
		case "trigger_effects":
			doc, err = r.row(doc)
		case "tenant_heads":
			seq, _ := doc.Lookup("seq").AsInt64OK()
			cursor, _ := doc.Lookup("cursor").AsInt64OK()
			r.Unmatched += max(seq-cursor, 0)
		case "cards":
			pending, _ := doc.Lookup("pending").ArrayOK()
			events, _ := pending.Values()
			r.Unmatched += int64(len(events))
		case "event_outbox":
			r.Outbox++
		case "card_outbox":
			r.CardChanges++
		case "board_outbox":
			r.BoardChanges++
		case "tenants":
			r.Tenants = append(r.Tenants, text(doc, "id"))
		}
		if err == nil {
			err = r.Progress(collection, doc)
		}
		if err != nil {
			return err
		}
		return put(collection, doc)
	})
	return err
}

// row notes a launch that may repeat, and returns the row as it is to be stored.
func (r *Restore) row(doc bson.Raw) (bson.Raw, error) {
	state := trigger.State(text(doc, "state"))
	unsent := state.Live() || state == trigger.StateHeld || state == trigger.StateWaiting
	if unsent && trigger.EffectKind(text(doc, "kind")).Launches() {
		if r.RepeatCount++; r.RepeatCount <= repeatsMax {
			generation, _ := doc.Lookup("generation").AsInt64OK()
			r.Repeats = append(r.Repeats, trigger.Effect{
				ID: text(doc, "_id"), TenantID: text(doc, "tenant_id"), State: state, BotID: text(doc, "bot_id"),
				Replay: trigger.ReplayClass(text(doc, "replay")), Key: text(doc, "key"), Generation: int(generation),
			})
		}
	}
	if unsent {
		r.countTimer(doc)
	}
	// A slot is unique, but may have passed from one row to another while they were read.
	slot := text(doc, "slot")
	slotTaken := slot != "" && r.slots[slot]
	r.slots[slot] = true
	if !slotTaken && state != trigger.StateClaimed {
		return doc, nil
	}
	var fields bson.D
	if err := bson.Unmarshal(doc, &fields); err != nil {
		return nil, fmt.Errorf("read row %s: %w", text(doc, "_id"), err)
	}
	fields = slices.DeleteFunc(fields, func(f bson.E) bool { return slotTaken && f.Key == "slot" })
	for i, f := range fields {
		if f.Key == "not_before" && state == trigger.StateClaimed { // no worker of this installation holds the lease
			fields[i].Value = time.Now()
		}
	}
	return bson.Marshal(fields)
}

// countTimer counts an unfinished row if the restore's pause holds it.
func (r *Restore) countTimer(doc bson.Raw) {
	var row trigger.Effect
	if bsondoc.Unmarshal(doc, &row) != nil || !restored.Holds(&row) { // a damaged row is restored as it is, and never fires
		return
	}
	r.Timers++
	if !row.DueAt.After(time.Now()) {
		r.DueTimers++
	}
}

func text(doc bson.Raw, field string) string {
	s, _ := doc.Lookup(field).StringValueOK()
	return s
}

// Finish prepares a store that has all documents for being served.
func (r *Restore) Finish(ctx context.Context, store trigger.Store) (err error) {
	for i := 0; i < len(r.Tenants) && !r.Snapshot; i++ {
		if err := repairLog(ctx, store, r.Tenants[i]); err != nil {
			return fmt.Errorf("repair the log of %s: %w", r.Tenants[i], err)
		}
	}
	for _, tenantID := range r.Tenants {
		if err := r.prepareTriggers(ctx, store, tenantID); err != nil {
			return err
		}
	}
	if err := r.fillReplay(ctx, store); err != nil {
		return err
	}
	if !r.Resume {
		r.EarlierPause, err = restored.Pause(ctx, store, r.BeganAt)
	}
	return err
}

// fillReplay gives each repeat the replay class of its bot. A row has one only after an unsafe attempt.
func (r *Restore) fillReplay(ctx context.Context, store trigger.Tables) error {
	bots := make(map[string][]trigger.Bot)
	for i := range r.Repeats {
		row := &r.Repeats[i]
		if _, read := bots[row.TenantID]; !read {
			list, err := store.Bots().List(ctx, row.TenantID)
			if err != nil {
				return fmt.Errorf("read the bots of %s: %w", row.TenantID, err)
			}
			bots[row.TenantID] = list
		}
		if slices.ContainsFunc(bots[row.TenantID], func(b trigger.Bot) bool { return b.ID == row.BotID && b.Unsafe() }) {
			row.Replay = trigger.ReplayUnsafe
		}
		row.Replay = cmp.Or(row.Replay, trigger.ReplaySafe)
	}
	return nil
}

// repairLog makes a tenant's log, which was read last, agree with its head and cards. It raises the head
// (T4), and replaces with voids the events of changes that the restored cards don't have.
func repairLog(ctx context.Context, store trigger.Store, tenantID string) error {
	if _, err := store.HeadLift(ctx, tenantID); err != nil {
		return err
	}
	head, err := store.HeadGet(ctx, tenantID)
	if err != nil {
		return err
	}
	for after := head.Cursor; after < head.Seq; after += page {
		events, err := store.EventList(ctx, tenantID, after, after+page)
		if err != nil {
			return err
		}
		ahead, err := aheadOfCards(ctx, store, tenantID, events)
		if err == nil && len(ahead) > 0 {
			if err = store.EventRemoveMany(ctx, tenantID, ahead); err == nil {
				err = store.EventFillVoids(ctx, tenantID, ahead)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// aheadOfCards returns the seqs of the events that are newer than their cards. An event whose card is
// missing stays, because the card may have been deleted.
func aheadOfCards(ctx context.Context, store tracker.CardStore, tenantID string, events []trigger.Event) (seqs []int64, err error) {
	events = slices.DeleteFunc(events, func(e trigger.Event) bool { return e.Source != trigger.SourceBoard || e.After == nil })
	ids := make([]string, len(events))
	for i := range events {
		ids[i] = events[i].CardID
	}
	cards, err := store.CardsGet(ctx, tenantID, ids)
	for i := range events {
		e := &events[i]
		if slices.ContainsFunc(cards, func(c *tracker.Card) bool { return c.ID == e.CardID && isNewer(e, c) }) {
			seqs = append(seqs, e.Seq)
		}
	}
	return seqs, err
}

func isNewer(e *trigger.Event, card *tracker.Card) bool {
	if e.After.Incarnation == card.Incarnation {
		return e.CardRev > card.Rev
	}
	return e.At.After(card.CreatedAt) // the card was deleted and created again
}
