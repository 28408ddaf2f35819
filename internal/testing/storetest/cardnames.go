package storetest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// named returns the ids of the cards that the texts name, "" for each that names none.
func (b *suite) named(t *testing.T, tenantID string, texts ...string) []string {
	t.Helper()
	ids, err := tracker.CardIDs(t.Context(), b.store, tenantID, "card", texts)
	require.NoError(t, err)
	for i, id := range ids {
		if id == texts[i] {
			ids[i] = ""
		}
	}
	return ids
}

func (b *suite) TestCardNumber_IsTakenOnce(t *testing.T) {
	ctx := t.Context()
	_, err := b.store.CardNumbersTake(ctx, tenant, 1)
	require.ErrorIs(t, err, tracker.ErrNotFound, "the tenant has no head")
	for _, id := range []string{tenant, "other"} {
		_, err := b.store.HeadLift(ctx, id)
		require.NoError(t, err)
	}
	const callers, each = 8, 10
	var taken [callers][]int64
	var wg sync.WaitGroup
	for i := range callers {
		wg.Go(func() {
			for range each {
				n, err := b.store.CardNumbersTake(ctx, tenant, 1)
				if err == nil {
					taken[i] = append(taken[i], n)
				}
			}
		})
	}
	wg.Wait()
	all := slices.Sorted(slices.Values(slices.Concat(taken[:]...)))
	require.Len(t, all, callers*each)
	for i, n := range all {
		require.Equal(t, int64(i+1), n)
	}
	// The log's own numbers and those of other tenants are apart.
	n, err := b.store.CardNumbersTake(ctx, "other", 1)
	require.NoError(t, err)
	require.Equal(t, int64(1), n)
	_, err = b.store.SeqAllocate(ctx, tenant, 5, false)
	require.NoError(t, err)
	have, err := b.store.HeadGet(ctx, tenant)
	require.NoError(t, err)
	_, err = b.store.HeadUpdate(ctx, have, have, 0)
	require.NoError(t, err)
	_, err = b.store.HeadLift(ctx, tenant)
	require.NoError(t, err)
	n, err = b.store.CardNumbersTake(ctx, tenant, 1)
	require.NoError(t, err)
	require.Equal(t, int64(callers*each+1), n)
	for _, first := range []int64{1, 6} { // after those that were taken
		n, err = b.store.CardNumbersTake(ctx, tenant, 5)
		require.NoError(t, err)
		require.Equal(t, int64(callers*each+1)+first, n)
	}
}

// If the head is lost, the numbers go on after those of the cards.
func (b *suite) TestCardNumber_OfALostHead(t *testing.T) {
	ctx := t.Context()
	b.put(t, tracker.Card{ID: "c1", BoardID: "b1", ColumnID: "open", Title: "t", Number: 41})
	b.put(t, tracker.Card{ID: "c2", BoardID: "b1", ColumnID: "open", Title: "t", Number: 7})
	b.put(t, tracker.Card{TenantID: "acme-2", ID: "c2", BoardID: "b1", ColumnID: "open", Title: "t", Number: 99})
	_, err := b.store.HeadLift(ctx, tenant)
	require.NoError(t, err)
	n, err := b.store.CardNumbersTake(ctx, tenant, 1)
	require.NoError(t, err)
	require.Equal(t, int64(42), n)
	// The head is restored from before the latest cards.
	b.put(t, tracker.Card{ID: "c3", BoardID: "b1", ColumnID: "open", Title: "t", Number: 300})
	_, err = b.store.HeadLift(ctx, tenant)
	require.NoError(t, err)
	n, err = b.store.CardNumbersTake(ctx, tenant, 1)
	require.NoError(t, err)
	require.Equal(t, int64(301), n)
}

func (b *suite) TestCardNumber_OfAnotherCardIsRefused(t *testing.T) {
	ctx := t.Context()
	b.put(t, tracker.Card{ID: "c1", BoardID: "b1", ColumnID: "open", Title: "t", Number: 7})
	b.put(t, tracker.Card{TenantID: "other", ID: "c1", BoardID: "b1", ColumnID: "open", Title: "t", Number: 7})
	b.put(t, tracker.Card{ID: "issue1", BoardID: "b1", ColumnID: "open", Title: "t"})
	b.put(t, tracker.Card{ID: "issue2", BoardID: "b1", ColumnID: "open", Title: "t"})
	second := &tracker.Card{TenantID: tenant, ID: "c2", Incarnation: "i", Rev: 1, LastWrite: "w", BoardID: "b1", ColumnID: "open", Title: "t", Number: 7}
	require.ErrorIs(t, b.store.CardsWrite(ctx, tracker.CardWrite{Next: second})[0], tracker.ErrConflict)
	_, err := tracker.CardGet(ctx, b.store, tenant, "c2")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	second.Number = 8
	require.NoError(t, b.store.CardsWrite(ctx, tracker.CardWrite{Next: second})[0])
	require.Equal(t, []string{"c1", "c2"}, b.named(t, tenant, "b1-7", "b1-8"))
}

func (b *suite) TestCardsNamedByDisplayName(t *testing.T) {
	for id, name := range map[string]string{"one": "#1", "twin": "#1", "gone": "#1", "ten": "#10", "bare": ""} {
		b.put(t, tracker.Card{ID: id, BoardID: "b1", ColumnID: "open", Title: "t", DisplayName: name, AppKey: "key-" + id, OnDeclaredBoard: true})
	}
	b.put(t, tracker.Card{TenantID: "other", ID: "foreign", BoardID: "b1", ColumnID: "open", Title: "t", DisplayName: "#1"})
	b.remove(t, "gone")

	cards, err := b.store.CardsNamed(t.Context(), tenant, []tracker.CardName{{DisplayName: "#1"}})
	require.NoError(t, err)
	var keys []string
	for _, card := range cards {
		require.Equal(t, "#1", card.DisplayName)
		require.True(t, card.OnDeclaredBoard)
		keys = append(keys, card.AppKey)
	}
	if len(keys) > 0 { // a store need not support display names
		require.ElementsMatch(t, []string{"key-one", "key-twin"}, keys)
	}
}

func (b *suite) TestCardsNamed(t *testing.T) {
	at := b.store.Now()
	issue := func(tenantID, id, repo string, number int64, seen time.Time) {
		t.Helper()
		b.put(t, tracker.Card{
			TenantID: tenantID, ID: id, BoardID: "b1", ColumnID: "open", Title: "t", Upstream: tracker.Upstream{Seen: seen},
			External: &tracker.External{Provider: "github", Repo: repo, Number: number, URL: "https://GitHub.com/" + repo + "/issues/12"},
		})
	}
	issue(tenant, "i12", "Octo/Hello", 12, at)
	issue(tenant, "i1", "Octo/Hello", 1, at)
	issue(tenant, "prefix", "Octo/Hello-2", 12, at)
	issue("other", "o12", "octo/hello", 12, at)
	issue("other", "o13", "octo/hello", 13, at)
	b.put(t, tracker.Card{ID: "n12", BoardID: "work~k3f9x2", ColumnID: "open", Title: "t", Number: 12})
	b.put(t, tracker.Card{TenantID: "other", ID: "n13", BoardID: "work~k3f9x2", ColumnID: "open", Title: "t", Number: 13})

	require.Equal(t, []string{"n12", "i12", "", "i12", "", ""},
		b.named(t, tenant, "work-12", "octo/hello#12", "octo/hello#13", "https://github.com/OCTO/hello/issues/12", "earlier-board-12", "work-13"))
	require.Equal(t, []string{"o12", "o13", "n13", ""}, b.named(t, "other", "octo/hello#12", "Octo/hello#13", "work-13", "work-12"))
	require.Equal(t, []string{"", ""}, b.named(t, "acm", "octo/hello#12", "work-12"))
	require.Equal(t, []string{""}, b.named(t, tenant, "https://git.example/octo/hello/issues/12"), "another host")

	card := func(id string, f func(*tracker.Card)) {
		b.change(t, id, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			f(c)
			return c, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: human}, nil
		})
	}
	// The repository is renamed, and another one gets its name.
	issue(tenant, "new12", "octo/hello", 12, at.Add(time.Minute))
	require.Equal(t, []string{"new12"}, b.named(t, tenant, "octo/hello#12"), "the newest has the address")
	card("i12", func(c *tracker.Card) { c.External.Repo, c.Upstream.Seen = "octo/renamed", at.Add(time.Hour) })
	require.Equal(t, []string{"new12", "i12"}, b.named(t, tenant, "octo/hello#12", "octo/renamed#12"))

	// A deleted card has no names, although it is stored until its events are in the log.
	b.remove(t, "new12")
	b.remove(t, "n12")
	require.Equal(t, []string{"", "i12", ""}, b.named(t, tenant, "octo/hello#12", "octo/renamed#12", "work-12"))
	// Without its issue's address, a card is not found by it.
	card("i12", func(c *tracker.Card) { c.External = nil })
	require.Equal(t, []string{""}, b.named(t, tenant, "octo/renamed#12"))
}

func (b *suite) TestCardsNamedByKey(t *testing.T) {
	b.put(t, tracker.Card{ID: "n1", BoardID: "work~k3f9x2", ColumnID: "open", Title: "t", Number: 1})
	b.put(t, tracker.Card{ID: "n2", BoardID: "eng~k3f9x2", ColumnID: "open", Title: "t", Number: 2})
	require.Equal(t, []string{"", "n1"}, b.named(t, tenant, "ENG-1", "work-1"))
	for id, key := range map[string]string{"k1": "ENG-1", "k2": "ENG-2", "k3": "MY_APP-3"} {
		b.put(t, tracker.Card{ID: id, BoardID: "b1", ColumnID: "open", Title: "t", External: &tracker.External{Provider: "linear", ID: id, Key: key}})
	}
	require.Equal(t, []string{"k1", "k1", "n1", "k2", "n2", "k3"}, b.named(t, tenant, "ENG-1", "eng-1", "work-1", "ENG-2", "eng-2", "MY_APP-3"))
}
