package api

import (
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/require"
)

// wholeDocument has all operations. Tests must not change it.
var wholeDocument = sync.OnceValue(func() *huma.OpenAPI { return New(Params{}).document() })

func TestAnOperationAloneHasTheDocumentsRequestSchemas(t *testing.T) {
	t.Parallel()
	a := New(Params{})
	compared := 0
	for _, r := range a.routeTable() {
		alone := a.build(&singleRoute{}, r)
		body := operationsOf(slices.Collect(maps.Values(alone.Paths))[0])[0].RequestBody
		if body == nil {
			continue
		}
		reached := limiter{alone.Components.Schemas, make(map[*huma.Schema]bool)}
		before := schemasAsJSON(t, alone)
		for _, media := range body.Content {
			reached.schema(media.Schema)
		}
		for name, schema := range alone.Components.Schemas.Map() {
			if _, inRequest := reached.seen[schema]; inRequest {
				want, err := json.Marshal(wholeDocument().Components.Schemas.Map()[name])
				require.NoError(t, err)
				require.JSONEq(t, string(want), before[name], "%s of %s", name, r.pattern)
				compared++
			}
		}
	}
	require.Greater(t, compared, 50)
}

func schemasAsJSON(t *testing.T, doc *huma.OpenAPI) map[string]string {
	t.Helper()
	texts := make(map[string]string)
	for name, schema := range doc.Components.Schemas.Map() {
		text, err := json.Marshal(schema)
		require.NoError(t, err)
		texts[name] = string(text)
	}
	return texts
}

func TestNewBuildsNoSchemas(t *testing.T) { //nolint:paralleltest // it counts the allocations of the process
	started := testing.AllocsPerRun(1, func() { New(Params{}) })
	whole := testing.AllocsPerRun(1, func() { New(Params{}).document() })
	require.Less(t, started, whole/10)
}

func BenchmarkStart(b *testing.B) {
	b.Run("no operation", func(b *testing.B) {
		for b.Loop() {
			New(Params{})
		}
	})
	b.Run("each operation alone", func(b *testing.B) {
		for b.Loop() {
			a := New(Params{})
			for _, r := range a.routeTable() {
				a.build(&singleRoute{}, r)
			}
		}
	})
	b.Run("the whole document", func(b *testing.B) {
		for b.Loop() {
			New(Params{}).document()
		}
	})
}
