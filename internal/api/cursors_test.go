package api

import (
	"encoding/json"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Whatever is sent as a cursor, a list takes only those that it has made itself: each reads as a place
// in the list, and the place has this cursor.
func FuzzCursors(f *testing.F) {
	tier.Slow(f)
	f.Add("acme", newCursor("effects", "acme/000000000012|greet~k3f9x2"))
	f.Add("acme", newCursor("events/c1", "12"))
	f.Add("acme", newCursor("events/c1", "+12"))
	f.Add("acme", newCursor("timeline/c1", "12/3"))
	f.Add("acme", newCursor("timeline/c1", "12/03 x"))
	f.Add("acme", newCursor("timeline/c1", ""))
	f.Add("acme", newCursor("cards//", `{"b":"work~k3f9x2","c":"todo","p":"0V","i":"c1"}`))
	f.Add("acme", newCursor("cards//", `{"b":"work~k3f9x2"}`))
	f.Add("a", "AAAA")
	f.Fuzz(func(t *testing.T, tenantID, cursor string) {
		if id, err := readEffectCursor("effects", tenantID, cursor); err == nil && cursor != "" {
			require.True(t, strings.HasPrefix(id, tenantID+"/"))
			require.Equal(t, cursor, newCursor("effects", id))
		}
		if seq, err := readSeqCursor("events/c1", cursor); err == nil && cursor != "" {
			require.Positive(t, seq)
			require.Equal(t, cursor, newCursor("events/c1", strconv.FormatInt(seq, 10)))
		}
		if key, err := readTimelineCursor("timeline/c1", cursor); err == nil && cursor != "" {
			require.Equal(t, cursor, newTimelineCursor("timeline/c1", key))
		}
		p, err := (&CardFilterInput{After: cursor}).params(tenantID)
		if err == nil && cursor != "" {
			require.NotEmpty(t, p.After.ID)
		}
	})
}

// The longest cursors fit into the parameters of their lists.
func TestTheLongestCursors(t *testing.T) {
	t.Parallel()
	reads, _ := setup(t).operations(t)
	name, card := strings.Repeat("n", tracker.NameMaxBytes), strings.Repeat("c", tracker.CardTextMaxBytes)
	id := tracker.NewID(name, "seed")
	effect := trigger.HookEffectID(trigger.EventID(name, 999_999_999_999), id, id)
	key, err := json.Marshal(tracker.CardKey{BoardID: id, ColumnID: name, Position: strings.Repeat("p", tracker.PositionMaxBytes), ID: card})
	require.NoError(t, err)
	for op, cursor := range map[string]string{
		"list-cards":         newCursor((&CardFilterInput{Board: id, Column: name}).list(), string(key)),
		"list-card-events":   newCursor("events/"+card, "999999999999"),
		"get-card-timeline":  newCursor("timeline/"+card, "999999999999/200"),
		"list-effects":       newCursor("effects", effect),
		"list-card-effects":  newCursor("effects/"+card, effect),
		"log-subscription":   newCursor("log/"+name+"/"+name, "999999999999"),
		"list-subscriptions": newCursor("subscriptions", id),
		"list-board-people":  newCursor("people", strings.Repeat("n", 255)+" "+strings.Repeat("i", tracker.LabelMaxBytes)),
		"list-all-pauses":    newCursor("pauses", name+"/"+id),
	} {
		require.NotNil(t, reads[op], op)
		for _, p := range reads[op].Parameters {
			if p.Name == "after" {
				require.GreaterOrEqual(t, *p.Schema.MaxLength, len(cursor), op)
				require.True(t, p.Schema.Pattern == "" || regexp.MustCompile(p.Schema.Pattern).MatchString(cursor), op)
			}
		}
	}
}

// The cards of a projection have long ids.
func TestACardWithALongID(t *testing.T) {
	t.Parallel()
	b := setup(t)
	card, admin := strings.Repeat("c", 200)+"@work~k3f9x2", b.token(t, "")
	b.newCard(t, card)
	_, err := b.engine.Board.Relay.Card(t.Context(), "acme", card)
	require.NoError(t, err)
	require.Equal(t, 200, b.send(t, admin, "PATCH", acme+"/cards/"+url.PathEscape(card), "*", `{"title":"b"}`).Status)
	path := acme + "/cards/" + url.PathEscape(card) + "/events?limit=1"
	next := b.page(t, admin, path).Next
	require.NotEmpty(t, next)
	require.Len(t, b.page(t, admin, path+"&after="+next).Items, 1)

	require.NoError(t, b.Mem.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "puller", BotSpec: trigger.BotSpec{Kind: trigger.BotPull}, Revision: 1}))
	b.api.Fetcher = fetcherFunc(func() []engine.Fetched { return []engine.Fetched{{Key: "k", Body: "{}"}} })
	require.Equal(t, 200, b.post(t, admin, acme+"/bots/puller/fetch", `{"fetch":"f-0000001","instance":"one","keeps":["`+card+`"]}`).Status)
}
