package capability_test

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"reflect"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A changed signature would turn a capability off without a compile error.
func TestTheBuiltInStoresLackNothing(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	embedded := capability.Of(boardmem.New())
	mongo := capability.Of(new(boardmongo.Store))
	embedded.LogMissing(new(zerolog.New(&log)))
	mongo.LogMissing(new(zerolog.New(&log)))
	require.Empty(t, log.String())
	for field, value := range reflect.ValueOf(mongo).Fields() {
		require.False(t, value.IsZero() && reflect.ValueOf(embedded).FieldByName(field.Name).IsZero(), "no store has %s", field.Name)
	}
}

func TestFallbacks(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := boardmem.New()
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Revision: 1}))
	plain := capability.Adapt(struct{ trigger.Store }{store})
	require.Zero(t, plain.Set)

	_, err := plain.EffectsInLine(ctx, "acme", "line", 2)
	require.ErrorContains(t, err, "trigger.QueueIndex")
	_, err = plain.CardsBlockedBy(ctx, "acme", []string{"c1"})
	require.ErrorContains(t, err, "trigger.BlockerIndex")
	_, err = plain.RunOutputGet(ctx, "acme", "row")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	tenants, err := plain.TenantsAlerted(ctx)
	require.NoError(t, err)
	require.Equal(t, []string{"acme"}, tenants)
}

func TestBehindTakesEachPartFromTheFirstPortThatHasIt(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	tables := &struct{ trigger.Tables }{store}
	whole := capability.Behind(nil, struct{ trigger.Lanes }{store}, tables, store)
	require.Same(t, tables, whole.Tables)
	require.Same(t, store, whole.Store)
	require.Zero(t, capability.Behind(struct{ trigger.Lanes }{store}))
}

func TestOnlyThisPackageAssertsTheTypeOfAStore(t *testing.T) {
	t.Parallel()
	var assertions []string
	for _, resolved := range []reflect.Type{reflect.TypeFor[capability.Set](), reflect.TypeFor[capability.Whole]()} {
		for field := range resolved.Fields() {
			if field.Type.Kind() == reflect.Interface {
				assertions = append(assertions, ".("+field.Type.String()+")")
			}
		}
	}
	module := os.DirFS("../../..")
	for _, root := range []string{"internal", "pkg"} {
		require.NoError(t, fs.WalkDir(module, root, func(name string, _ fs.DirEntry, err error) error {
			switch name {
			case "internal/service/capability", "internal/testing", "internal/tools", "pkg/trigger/storetest":
				return fs.SkipDir
			}
			if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(module, name)
			for _, assertion := range assertions {
				if bytes.Contains(source, []byte(assertion)) {
					t.Errorf("%s has %s: use capability.Of or capability.Behind", name, assertion)
				}
			}
			return err
		}))
	}
}
