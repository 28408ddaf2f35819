package rowscan

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

var errRead = errors.New("the read failed")

// letters is a store with a row for each letter of ids. Its read number failAt fails.
type letters struct {
	ids           string
	reads, failAt int
}

func (s *letters) EffectList(_ context.Context, q trigger.EffectQuery) (page []trigger.Effect, _ error) {
	s.reads++
	if s.reads == s.failAt {
		return nil, errRead
	}
	for _, id := range s.ids {
		if string(id) > q.AfterID && len(page) < q.Limit {
			page = append(page, trigger.Effect{ID: string(id)})
		}
	}
	return page, nil
}

func TestEach(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		store   letters
		limit   *Limit
		stopAt  string
		want    string
		reads   int
		reached bool
		err     error
	}{
		"no rows":              {reads: 1},
		"a short last page":    {store: letters{ids: "abcde"}, want: "abcde", reads: 3},
		"a full last page":     {store: letters{ids: "abcd"}, want: "abcd", reads: 3},
		"the caller stops":     {store: letters{ids: "abcde"}, stopAt: "b", limit: &Limit{Pages: 1}, want: "ab", reads: 1},
		"a read fails":         {store: letters{ids: "abcde", failAt: 2}, want: "ab", reads: 2, err: errRead},
		"the limit is reached": {store: letters{ids: "abcde"}, limit: &Limit{Pages: 2}, want: "abcd", reads: 2, reached: true},
		"the limit suffices":   {store: letters{ids: "abc"}, limit: &Limit{Pages: 2}, want: "abc", reads: 2},
		"a limit of no pages":  {store: letters{ids: "abc"}, limit: &Limit{}, reached: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got []byte
			var failure error
			for row, err := range Each(t.Context(), &c.store, trigger.EffectQuery{Limit: 2}, c.limit) {
				if err != nil {
					failure = err
					continue
				}
				got = append(got, row.ID...)
				if row.ID == c.stopAt {
					break
				}
			}
			require.ErrorIs(t, failure, c.err)
			require.Equal(t, c.want, string(got))
			require.Equal(t, c.reads, c.store.reads)
			require.Equal(t, c.reached, c.limit != nil && c.limit.Reached)
		})
	}
}

func TestTheCallerMayChangeAPage(t *testing.T) {
	t.Parallel()
	var sizes []int
	for page, err := range Pages(t.Context(), &letters{ids: "abc"}, trigger.EffectQuery{Limit: 2}, &Limit{Pages: 5}) {
		require.NoError(t, err)
		sizes = append(sizes, len(page))
		clear(page)
	}
	require.Equal(t, []int{2, 1}, sizes)
}
