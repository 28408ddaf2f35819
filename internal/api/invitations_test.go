package api

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const acceptPath = "/v1/invitation/accept"

// takesNoToken reports whether a path takes an invitation's code. The tests of this file cover those.
func takesNoToken(path string) bool { return strings.HasPrefix(path, "/v1/invitation") }

// invite returns an invitation to acme. No later response or log line may contain its code.
func (b *bundle) invite(t *testing.T, admin, role string) MadeToken {
	t.Helper()
	made := body[MadeToken](t, b.post(t, admin, "/v1/tokens", `{"name":"maria","role":"`+role+`","tenant":"acme","invitation":true}`), 201)
	b.Hidden = append(b.Hidden, made.Text)
	return made
}

func TestInvitationGivesItsRoleOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	invitation := b.invite(t, admin, "viewer")
	code := invitation.Text
	require.Equal(t, InvitationPath+code, invitation.Link)
	require.NotNil(t, invitation.ExpiresAt)
	require.WithinDuration(t, b.Mem.Now().Add(7*24*time.Hour), *invitation.ExpiresAt, time.Hour)
	for range 2 {
		require.True(t, body[Token](t, b.get(t, code, "/v1/invitation"), 200).Invitation)
	}
	require.Equal(t, 422, b.post(t, code, acceptPath, `{"role":"admin"}`).Status)
	require.Equal(t, 401, b.post(t, admin, acceptPath, "").Status, "a token is no invitation")

	token := body[MadeToken](t, b.post(t, code, acceptPath, ""), 200)
	b.Hidden = append(b.Hidden, token.Text)
	require.Nil(t, token.ExpiresAt)
	require.False(t, token.Invitation)
	require.Equal(t, Me{Name: "maria", Role: trigger.RoleViewer, Tenant: "acme", TokenID: invitation.ID}, body[Me](t, b.get(t, token.Text, "/v1/me"), 200))
	require.Equal(t, 403, b.post(t, token.Text, "/v1/tenants/acme/practice", "").Status)
	require.Equal(t, 404, b.get(t, token.Text, "/v1/tenants/other/boards").Status)
	require.Equal(t, 401, b.post(t, code, acceptPath, "").Status)
	require.Equal(t, 401, b.post(t, token.Text, acceptPath, "").Status)
	require.Equal(t, 401, b.get(t, code, "/v1/me").Status)

	entries := b.entries(t, "", 2)
	require.Equal(t, []string{"accept-invitation", "maria"}, []string{entries[0].Operation, entries[0].TokenName})
	audit, err := json.Marshal(entries)
	require.NoError(t, err)
	b.CheckHidden(t, "the audit log", string(audit))
}

func TestInvitationIsNoToken(t *testing.T) {
	t.Parallel()
	b := setup(t)
	code := b.invite(t, b.token(t, ""), "editor").Text
	require.Equal(t, 401, b.get(t, code, "/v1/me").Status)
	require.Equal(t, 401, b.get(t, code, "/v1/tenants/acme/boards").Status)
	_, err := b.Mem.TokenByHash(t.Context(), tokenHash(code))
	require.ErrorIs(t, err, tracker.ErrNotFound, "this is how a replica that knows no invitations looks it up")
	require.Equal(t, 401, b.get(t, "invitation:"+code, "/v1/me").Status)
}

func TestInvitationNeedsAnAdminAndEnds(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	for _, role := range []trigger.Role{trigger.RoleEditor, trigger.RoleViewer} {
		require.Equal(t, 404, b.post(t, b.role(t, role, "acme", "x"), "/v1/tokens", `{"name":"n","role":"viewer","tenant":"acme","invitation":true}`).Status)
	}
	require.Contains(t, b.post(t, admin, "/v1/tokens", `{"name":"n","role":"bot","tenant":"acme","bot":"implementer","invitation":true}`).Body, "body.role")

	revoked := b.invite(t, admin, "editor")
	require.Equal(t, 200, b.post(t, admin, "/v1/tokens/"+revoked.ID+"/revoke", "").Status)
	require.Equal(t, 401, b.post(t, revoked.Text, acceptPath, "").Status)

	expired := b.invite(t, admin, "editor")
	stored, err := b.Mem.Tokens().Get(t.Context(), "", expired.ID)
	require.NoError(t, err)
	stored.ExpiresAt = b.Mem.Now().Add(-time.Second)
	stored.Revision++
	require.NoError(t, b.Mem.Tokens().Save(t.Context(), stored))
	require.Equal(t, 401, b.post(t, expired.Text, acceptPath, "").Status)
}

// afterLookup is a store that calls a function after each look-up of a token.
type afterLookup struct {
	trigger.Store
	do func()
}

func (s afterLookup) TokenByHash(ctx context.Context, hash string) (*trigger.Token, error) {
	defer s.do()
	return s.Store.TokenByHash(ctx, hash)
}

// acceptOn accepts an invitation on a new replica, and returns the status.
func acceptOn(ctx context.Context, store trigger.Store, code string) int {
	req := httptest.NewRequestWithContext(ctx, http.MethodPost, acceptPath, http.NoBody)
	req.Header.Set("Authorization", "Bearer "+code)
	w := httptest.NewRecorder()
	New(Params{Store: store, Logger: zerolog.Nop()}).ServeHTTP(w, req)
	return w.Code
}

func TestInvitationRaces(t *testing.T) {
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		raceInvitations(t, boardmem.New())
	})
	t.Run("MongoDB", func(t *testing.T) {
		t.Parallel()
		mongo := testdb.Store(t)
		raceInvitations(t, mongo)
		kept, err := mongo.Database().Collection("api_tokens").CountDocuments(t.Context(), bson.M{"expire_at": bson.M{"$exists": false}})
		require.NoError(t, err)
		require.EqualValues(t, 1, kept, "MongoDB must not delete the token when its invitation would have been deleted")
	})
}

func raceInvitations(t *testing.T, store trigger.Store) {
	t.Helper()
	ctx := t.Context()
	invite := func() (*trigger.Token, string) {
		token, code, err := TokenCreate(ctx, store, TokenParams{Name: "maria", Role: trigger.RoleAdmin, Invitation: true})
		require.NoError(t, err)
		return token, code
	}

	// Both replicas find the invitation valid before either writes.
	_, code := invite()
	var found, done sync.WaitGroup
	found.Add(2)
	statuses := make([]int, 2)
	for i := range statuses {
		done.Go(func() {
			statuses[i] = acceptOn(ctx, afterLookup{store, func() {
				found.Done()
				found.Wait()
			}}, code)
		})
	}
	done.Wait()
	require.ElementsMatch(t, []int{200, 401}, statuses)

	token, code := invite()
	require.Equal(t, 401, acceptOn(ctx, afterLookup{store, func() {
		token.RevokedAt = store.Now()
		token.Revision++
		require.NoError(t, store.Tokens().Save(ctx, token))
	}}, code), "a revocation after the look-up wins")
}
