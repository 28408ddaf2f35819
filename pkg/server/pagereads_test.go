package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	lists "github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/pagereads"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func (c *countedTenant) openPage(token, page string) answer {
	r := httptest.NewRequestWithContext(c.t.Context(), http.MethodGet, "/w/counted/"+page, http.NoBody)
	r.Header.Set("Cookie", "triggerd="+token)
	return c.serve(r)
}

func TestAMembersPagesSendFewCommands(t *testing.T) {
	t.Parallel()
	c := startCountedTenant(t, 5, 200)
	stored, member, err := api.TokenCreate(t.Context(), c.store, api.TokenParams{Name: "u1", Role: trigger.RoleMember, TenantID: "counted"})
	require.NoError(t, err)
	for i := range 40 {
		rule := fmt.Sprintf(`{"name":"m-%d","on":{"board":"work","to":"done"},"do":{"assign":["u%[1]d"]}}`, i)
		as[struct{}](t, http.StatusCreated, c.send(t, member, http.MethodPost, "/v1/tenants/counted/subscriptions", "", rule))
	}
	for _, page := range []string{"triggers", "runs"} {
		c.meter.take()
		require.Equal(t, http.StatusOK, c.openPage(member, page).Status)
		commands := c.meter.take().commands
		t.Logf("%s: %d commands", page, commands)
		require.LessOrEqual(t, commands, 60, page)
	}

	stored.RevokedAt = c.store.Now()
	stored.Revision++
	require.NoError(t, c.store.Tokens().Save(t.Context(), stored))
	require.NotEqual(t, http.StatusOK, c.openPage(member, "triggers").Status, "each page looks up its token")
}

func TestAPageReadsWhatItHasWritten(t *testing.T) {
	t.Parallel()
	c := startCountedTenant(t, 1, 2)
	ctx := pagereads.Begin(t.Context())
	defer pagereads.End(ctx)
	call := func(method, path, body string) int {
		r := httptest.NewRequestWithContext(ctx, method, "/v1/tenants/counted/"+path, strings.NewReader(body))
		r.Header.Set("Authorization", "Bearer "+c.token)
		r.Header.Set("Content-Type", "application/json")
		return c.serve(r).Status
	}
	require.Equal(t, http.StatusNotFound, call(http.MethodGet, "bots/second", ""))
	require.Equal(t, http.StatusCreated, call(http.MethodPost, "bots", `{"name":"second","url":"https://bot.example/"}`))
	require.Equal(t, http.StatusOK, call(http.MethodGet, "bots/second", ""))
}

func TestAPageFindsAListThatABoardChangeHasReplaced(t *testing.T) {
	t.Parallel()
	c := startCountedTenant(t, 1, 2)
	declare := func(version int64) {
		people := []tracker.BoardPerson{{ID: fmt.Sprint("replaced-", version), Name: t.Name()}}
		change := tracker.BoardChange{Board: "other", Version: version, Columns: []tracker.Column{{ID: "todo"}}, People: people}
		_, err := engine.ApplyBoardChange(t.Context(), c.store, engine.NewBoard(c.store, zerolog.Nop()), "counted", change)
		require.NoError(t, err)
	}
	declare(1)
	page := pagereads.Begin(t.Context())
	defer pagereads.End(page)
	boards, err := c.store.Boards().List(t.Context(), "counted")
	require.NoError(t, err)
	other := slices.IndexFunc(boards, func(b tracker.Board) bool { return b.Name() == "other" })
	board, err := c.store.Boards().Get(page, "counted", boards[other].ID)
	require.NoError(t, err)
	board.Declared.People.Digest += "-uncached"

	declare(2)
	list, err := lists.Read(page, c.store, board, lists.OfPeople)
	require.NoError(t, err)
	require.NotNil(t, list)
}
