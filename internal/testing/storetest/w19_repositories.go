package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW19_AClaimIsRoutedByRepository(t *testing.T) {
	b.queueIndex(t)
	stored := []struct{ card, person, repository string }{
		{"docs", "", "octo/docs"},
		{"monas", "mona", "octo/app"},
		{"unknown", "", ""},
		{"app", "", "octo/app"},
		{"none", "", trigger.RepositoryNone},
		{"invalid", "", trigger.RepositoryInvalid},
	}
	app := []string{"octo/app", ""}
	n := 0
	for lane, c := range map[string]struct {
		routing trigger.Routing
		want    []string
	}{
		"bot:one":    {trigger.Routing{Except: true, Repositories: app}, []string{"monas", "unknown", "app"}},
		"bot:two":    {trigger.Routing{Except: true, Repositories: []string{trigger.RepositoryNone, "octo/docs"}}, []string{"docs", "none"}},
		"bot:person": {trigger.Routing{People: []string{"mona"}, Repositories: app}, []string{"monas"}},
		"bot:kept":   {trigger.Routing{Cards: []string{"docs", "app", "none", "invalid"}, Repositories: app}, []string{"app", "none"}},
		"bot:others": {
			trigger.Routing{Except: true, Others: []trigger.Routing{{People: []string{"mona"}, Cards: []string{"docs", "none"}, Repositories: app}}},
			[]string{"docs", "unknown", "app", "invalid"},
		},
	} {
		for i, s := range stored {
			n++
			row := effect(n, lane, b.store.Now().Add(time.Duration(i-60)*time.Second))
			row.CardID = s.card
			row.Person = s.person
			row.Repository = s.repository
			b.materialize(t, row)
		}
		var got []string
		for range stored {
			p := b.claimParams(lane, 1, time.Minute)
			p.Routing = &c.routing
			rows, err := b.store.EffectClaim(t.Context(), p)
			require.NoError(t, err)
			for i := range rows {
				got = append(got, rows[i].CardID)
			}
		}
		require.Equal(t, c.want, got, lane)
	}
}
