package server

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Start-up, status and fsck look at the same secrets.
func TestEverySealedFieldIsChecked(t *testing.T) {
	t.Parallel()
	for field, set := range map[string]func(*trigger.Bot, *trigger.Hook) *trigger.Sealed{
		"bot secret":       func(b *trigger.Bot, _ *trigger.Hook) *trigger.Sealed { return &b.Secret },
		"bot next secret":  func(b *trigger.Bot, _ *trigger.Hook) *trigger.Sealed { return &b.NextSecret },
		"hook secret":      func(_ *trigger.Bot, h *trigger.Hook) *trigger.Sealed { return &h.Secret },
		"hook next secret": func(_ *trigger.Bot, h *trigger.Hook) *trigger.Sealed { return &h.NextSecret },
		"hook token":       func(_ *trigger.Bot, h *trigger.Hook) *trigger.Sealed { return &h.Token },
	} {
		t.Run(field, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			other, err := seal.Load(seal.NewKey(), "")
			require.NoError(t, err)
			b := setup(t, func(_ *bundle, p *Params) { p.Sealer = other })
			bots, err := b.Mem.Bots().List(ctx, "acme")
			require.NoError(t, err)
			hooks, err := b.Mem.Hooks().List(ctx, "acme")
			require.NoError(t, err)
			require.Len(t, bots, 1)
			for _, h := range hooks[1:] {
				require.NoError(t, b.Mem.Hooks().Delete(ctx, "acme", h.ID, h.Revision))
			}
			bot, hook := &bots[0], &hooks[0]
			sealed := bot.Secret // by the bundle's key
			bot.Secret = ""
			hook.Secret = ""
			store := func(value trigger.Sealed) {
				*set(bot, hook) = value
				bot.Revision++
				hook.Revision++
				require.NoError(t, b.Mem.Bots().Save(ctx, bot))
				require.NoError(t, b.Mem.Hooks().Save(ctx, hook))
			}

			store(sealed)
			require.ErrorIs(t, b.server.Start(ctx), seal.ErrOtherKey)
			require.Contains(t, b.Get(t, b.token(t, "acme"), "/v1/tenants/acme/status").Body, seal.ErrOtherKey.Error())

			store("in clear")
			_, err = b.Mem.HeadLift(ctx, "acme") // fsck checks the tenants that have a log
			require.NoError(t, err)
			report, err := (&ops.Fsck{Store: b.Mem, IsSealed: seal.IsSealed}).Check(ctx)
			require.NoError(t, err)
			require.Len(t, report.Findings, 1)
			require.Equal(t, ops.ProblemSecret, report.Findings[0].Problem)
		})
	}
}

func TestNoEntryPointRemovesAColumnWithCards(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	const tenant, why = "/v1/tenants/acme", "the column extra can't be removed, because it has 1 card"
	const smaller = `{"name":"plan","columns":[{"id":"todo"}]}`
	apply := func(path string, dryRun bool) (int, string) {
		body, err := json.Marshal(map[string]any{"dry_run": dryRun, "file": `{"tenants":[{"id":"acme","name":"Acme","bots":[{"name":"new","kind":"pull"}],"boards":[` + smaller + `]}]}`})
		require.NoError(t, err)
		got := b.Send(t, admin, http.MethodPost, path, "", string(body))
		return got.Status, got.Body
	}
	require.Equal(t, http.StatusCreated, b.Send(t, admin, http.MethodPost, tenant+"/boards", "", `{"name":"plan","columns":[{"id":"todo"},{"id":"extra"}]}`).Status)
	require.Equal(t, http.StatusCreated, b.Send(t, admin, http.MethodPost, tenant+"/cards", "", `{"board":"plan","column":"extra","title":"One"}`).Status)
	before := b.Get(t, admin, tenant+"/export").Body

	got := b.Send(t, admin, http.MethodPut, tenant+"/boards/plan", "*", smaller)
	require.Equal(t, http.StatusConflict, got.Status)
	require.Contains(t, got.Body, why)
	require.Equal(t, http.StatusConflict, b.Send(t, admin, http.MethodDelete, tenant+"/boards/plan", "", "").Status)
	for _, path := range []string{"/v1/apply", tenant + "/apply"} {
		for _, dryRun := range []bool{true, false} {
			status, body := apply(path, dryRun)
			require.Equal(t, http.StatusUnprocessableEntity, status)
			require.Contains(t, body, why)
			require.Contains(t, body, "tenants[0].boards[0].columns")
		}
	}
	require.Equal(t, before, b.Get(t, admin, tenant+"/export").Body, "nothing of the file is written")

	require.Equal(t, http.StatusOK, b.Send(t, admin, http.MethodPost, tenant+"/cards/plan-1/move", "", `{"column":"todo"}`).Status)
	status, body := apply("/v1/apply", false)
	require.Equal(t, http.StatusOK, status, body)
	require.NotContains(t, b.Get(t, admin, tenant+"/boards/plan").Body, "extra")
}
