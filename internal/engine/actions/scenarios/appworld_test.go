package scenarios_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const tenant = enginetest.Tenant

// appWorld has an application's cards. The boards work and side have the same column ids, and inbox has only doing.
type appWorld struct {
	*enginetest.Replica
	t        *testing.T
	versions map[string]int64
}

type appStories map[string]func(*testing.T, *appWorld)

func (stories appStories) playOnBothStores(t *testing.T) {
	t.Helper()
	for name, story := range stories {
		t.Run(name+"/embedded", func(t *testing.T) {
			t.Parallel()
			story(t, newAppWorld(t, boardmem.New()))
		})
		t.Run(name+"/mongo", func(t *testing.T) {
			t.Parallel()
			story(t, newAppWorld(t, testdb.Store(t)))
		})
	}
}

func newAppWorld(t *testing.T, store trigger.Store) *appWorld {
	t.Helper()
	w := &appWorld{Replica: enginetest.NewReplica(store, "r1", enginetest.AcceptsAll), t: t, versions: make(map[string]int64)}
	columns := []tracker.Column{{ID: "todo"}, {ID: "doing"}, {ID: "review"}, {ID: "done", Terminal: true}}
	for id, columns := range map[string][]tracker.Column{"work": columns, "side": columns, "inbox": columns[1:2]} {
		require.NoError(t, store.Boards().Save(t.Context(), &tracker.Board{TenantID: tenant, ID: id, Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
	}
	w.ReportingBot(t, "bot")
	return w
}

// rules saves triggers. Each is the inside of a YAML mapping.
func (w *appWorld) rules(rules ...string) {
	w.t.Helper()
	text := fmt.Sprintf("{tenants: [{id: %s, triggers: [{%s}]}]}", tenant, strings.Join(rules, "}, {"))
	file, err := apply.Parse("rules", []byte(text))
	require.NoError(w.t, err)
	_, err = apply.Apply(w.t.Context(), file, apply.Params{Store: w.Store, Clock: w.Store})
	require.NoError(w.t, err)
}

func (w *appWorld) subID(name string) string {
	w.t.Helper()
	sub, err := w.Store.Subscriptions().Get(w.t.Context(), tenant, name)
	require.NoError(w.t, err)
	return sub.ID
}

// send applies the next change of a card, in a later millisecond than all that has happened.
func (w *appWorld) send(key string, change tracker.CardChange) {
	w.t.Helper()
	began := w.Store.Now()
	wait.Until(w.t, "the next millisecond", func() bool { return w.Store.Now().After(began) })
	w.versions[key]++
	change.Key = key
	change.Version = w.versions[key]
	_, err := engine.ApplyCardChange(w.t.Context(), w.Store, w.Board, tenant, change)
	require.NoError(w.t, err)
}

// create creates a card in doing on work.
func (w *appWorld) create(key string, labels ...string) {
	w.t.Helper()
	w.send(key, tracker.CardChange{Actor: "mona", Create: &tracker.CardContent{Board: "work", Column: "doing", Labels: labels}})
}

func (w *appWorld) card(key string) *tracker.Card {
	w.t.Helper()
	card, err := w.Board.CardGet(w.t.Context(), tenant, tracker.KeyedCardID(key))
	require.NoError(w.t, err)
	return card
}

func (w *appWorld) place(key string) string {
	w.t.Helper()
	card := w.card(key)
	return card.BoardID + "/" + card.ColumnID
}

// settle runs the engine until no row is live or waiting, and returns the rows.
func (w *appWorld) settle() []trigger.Effect {
	w.t.Helper()
	w.Drain(w.t, tenant)
	defer w.StartAll(w.t)()
	var rows []trigger.Effect
	wait.Until(w.t, "the engine to be idle", func() bool {
		rows = w.Rows(w.t, tenant)
		return !slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.State.Live() || row.State == trigger.StateWaiting })
	})
	return rows
}
