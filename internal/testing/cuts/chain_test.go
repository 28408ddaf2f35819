package cuts

import (
	"context"
	"encoding/binary"
	"errors"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/wiremessage"

	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// With these kinds, the server applies only the statements of a bulkWrite before the one that is cut.
const (
	// rejected: the response names the statement.
	rejected kind = "rejected"
	// interrupted: the response is an error of the whole command.
	interrupted kind = "interrupted"
	// diesWithin: the process ends.
	diesWithin kind = "dies-within"
)

var statementKinds = []kind{rejected, interrupted, diesWithin}

// statement is the prefix with which each statement of a bulkWrite is counted a second time, for statementKinds.
const statement = "statement "

func kindsOf(command string) []kind {
	if strings.HasPrefix(command, statement) {
		return statementKinds
	}
	return kinds
}

// failingAt returns a bulkWrite in which one statement is replaced by an insert with an invalid key.
func failingAt(request []byte, index int) []byte {
	lists := sequences(request)
	invalid := bsoncore.NewDocumentBuilder().AppendArray("_id", bsoncore.NewArrayBuilder().Build()).Build()
	lists["ops"][index] = bsoncore.NewDocumentBuilder().AppendInt32("insert", 0).AppendDocument("document", invalid).Build()

	_, id, _, _, _, _ := wiremessage.ReadHeader(request)
	_, out := wiremessage.AppendHeaderStart(nil, id, 0, wiremessage.OpMsg)
	out = wiremessage.AppendMsgFlags(out, 0)
	out = wiremessage.AppendMsgSectionType(out, wiremessage.SingleDocument)
	out = append(out, body(request)...)
	for name, docs := range lists {
		section := []byte(name + "\x00")
		for _, doc := range docs {
			section = append(section, doc...)
		}
		out = wiremessage.AppendMsgSectionType(out, wiremessage.DocumentSequence)
		out = binary.LittleEndian.AppendUint32(out, uint32(4+len(section)))
		out = append(out, section...)
	}
	binary.LittleEndian.PutUint32(out, uint32(len(out)))
	return out
}

// moveStory has the chain of a move.
var moveStory = story{
	name: "move",
	setup: func(w *world) {
		require.NoError(w.t, w.store.Boards().Save(w.t.Context(), &tracker.Board{
			TenantID: tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "ready"}}},
		}))
		w.bot("bot")
		w.subscribe("s1", "bot", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindMoved} })
	},
	steps: []step{createCard("c1", "bug"), moveCard}, owed: 1,
	check: func(w *world) {
		card, err := tracker.CardGet(w.t.Context(), w.store, tenant, "c1")
		require.NoError(w.t, err)
		require.EqualValues(w.t, 2, card.Rev)
		require.Equal(w.t, 1, w.kinds()[tracker.KindMoved])
		_, err = w.store.Audit().Get(w.t.Context(), tenant, card.Body)
		require.NoError(w.t, err, "the entry of the request that has moved the card")
	},
}

// moveCard moves the card as the API does, once the tenant is idle. The card's body gets the id of the audit entry.
func moveCard(ctx context.Context, w *world, r *replica) error {
	head, err := w.store.HeadGet(ctx, tenant)
	if err != nil || head.Dirty {
		return errNotYet
	}
	from, err := tracker.CardGet(ctx, w.store, tenant, "c1")
	if err != nil || from.ColumnID == "ready" {
		return err
	}
	entry := &trigger.AuditEntry{TenantID: tenant, ID: trigger.AuditID(r.store.Now()), Revision: 1, At: r.store.Now()}
	move := &chain.Move{Audit: r.store.Audit(), Entry: entry, Head: head}
	ctx = context.WithValue(ctx, chain.MoveKey{}, move)
	// The change is not idempotent, so that a second application would show.
	_, err = r.Board.EditFrom(ctx, from, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.ColumnID = "ready"
		card.Body = entry.ID
		return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, FromColumn: "open", ToColumn: "ready"}, nil
	})
	ended := *entry
	ended.Revision++
	return errors.Join(err, move.SaveOutcome(ctx, &ended))
}
