package web

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// issuer is an identity provider. Its only user is signed in there.
type issuer struct {
	*httptest.Server
	key *rsa.PrivateKey
	// claims are added to those of the ID token.
	claims map[string]any
	// userInfo, if set, is the response of the UserInfo endpoint, which otherwise has only sub.
	userInfo map[string]any
	// refuses makes it refuse the user, and answers its status for a code, if not 0.
	refuses bool
	status  int
	asked   url.Values // the latest request of a browser
}

var issuerKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

func newIssuer(t *testing.T) *issuer {
	t.Helper()
	key, err := issuerKey()
	require.NoError(t, err)
	i := &issuer{key: key}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		httpcall.WriteJSON(w, http.StatusOK, map[string]any{
			"issuer": i.URL, "authorization_endpoint": i.URL + "/auth", "token_endpoint": i.URL + "/token", "jwks_uri": i.URL + "/keys", "userinfo_endpoint": i.URL + "/me",
			"id_token_signing_alg_values_supported": []string{"RS256"},
		})
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		httpcall.WriteJSON(w, http.StatusOK, map[string]any{"keys": []any{map[string]string{
			"kty": "RSA", "alg": "RS256", "use": "sig", "kid": "1", "n": text64(key.N.Bytes()), "e": text64(big.NewInt(int64(key.E)).Bytes()),
		}}})
	})
	mux.HandleFunc("GET /auth", func(w http.ResponseWriter, r *http.Request) {
		i.asked = r.URL.Query()
		back := url.Values{"state": {i.asked.Get("state")}, "code": {"code-1"}}
		if i.refuses {
			back = url.Values{"state": {i.asked.Get("state")}, "error": {"access_denied"}, "error_description": {"scope <groups> is not allowed"}}
		}
		http.Redirect(w, r, i.asked.Get("redirect_uri")+"?"+back.Encode(), http.StatusSeeOther)
	})
	mux.HandleFunc("GET /me", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer s3cret" || i.userInfo["error"] != nil {
			http.Error(w, "bad token "+r.Header.Get("Authorization"), http.StatusUnauthorized)
			return
		}
		info := map[string]any{"sub": "1"}
		maps.Copy(info, i.userInfo)
		httpcall.WriteJSON(w, http.StatusOK, info)
	})
	mux.HandleFunc("POST /token", i.token)
	i.Server = httptest.NewServer(mux)
	t.Cleanup(i.Close)
	return i
}

func text64(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

func (i *issuer) token(w http.ResponseWriter, r *http.Request) {
	id, secret, _ := r.BasicAuth()
	proof := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	if i.status != 0 || id != "triggerd" || secret != "client-secret" || r.FormValue("code") != "code-1" || text64(proof[:]) != i.asked.Get("code_challenge") {
		httpcall.WriteJSON(w, max(i.status, http.StatusBadRequest), map[string]string{"error": "invalid_grant", "error_description": "s3cret"})
		return
	}
	claims := map[string]any{
		"iss": i.URL, "aud": "triggerd", "sub": "1", "nonce": i.asked.Get("nonce"), "iat": time.Now().Unix(), "exp": time.Now().Add(time.Minute).Unix(),
		"email": "mona@example.com", "email_verified": true, "groups": []string{"everyone", "devs"},
	}
	maps.Copy(claims, i.claims)
	body, _ := json.Marshal(claims)
	signed := text64([]byte(`{"alg":"RS256","kid":"1"}`)) + "." + text64(body)
	hash := sha256.Sum256([]byte(signed))
	signature, _ := rsa.SignPKCS1v15(rand.Reader, i.key, crypto.SHA256, hash[:])
	httpcall.WriteJSON(w, http.StatusOK, map[string]any{"access_token": "s3cret", "token_type": "Bearer", "id_token": signed + "." + text64(signature)})
}

// openIDSite is a site whose visitors have accounts at an issuer.
func openIDSite(t *testing.T) (*site, *issuer) {
	t.Helper()
	i := newIssuer(t)
	o := &OpenID{
		Issuer: i.URL, ClientID: "triggerd", ClientSecret: "client-secret", Scopes: []string{"openid", "email"}, GroupsClaim: "groups",
		Access: []Access{{"ops", trigger.RoleAdmin, ""}, {"devs", trigger.RoleEditor, "acme"}, {"guests", trigger.RoleViewer, "gone"}}, PublicURL: "https://triggerd.example",
	}
	require.NoError(t, o.Check())
	s := setupWith(t, o)
	s.Hidden = append(s.Hidden, "client-secret")
	s.pages.openID.PublicURL = s.URL
	return s, i
}

func TestOpenID(t *testing.T) {
	t.Parallel()
	s, i := openIDSite(t)
	v := s.visit(t)
	require.Contains(t, v.get(t, "/sign-in?to=/w/acme/runs").Body, `href="/sign-in/openid?to=%2Fw%2Facme%2Fruns"`)
	got := v.get(t, "/sign-in/openid?to=/w/acme/runs")
	require.Equal(t, "/w/acme/runs", got.Path, got.Body)
	require.Contains(t, got.Body, "mona@example.com")
	require.Equal(t, "S256", i.asked.Get("code_challenge_method"))

	// The session is a token like others. It expires, and ends when the visitor signs out.
	tokens, err := s.Mem.Tokens().List(t.Context(), "")
	require.NoError(t, err)
	require.Len(t, tokens, 1)
	require.Equal(t, []any{"mona@example.com", trigger.RoleEditor, "acme"}, []any{tokens[0].Name, tokens[0].Role, tokens[0].TenantID})
	require.WithinDuration(t, time.Now().Add(12*time.Hour), tokens[0].ExpiresAt, time.Minute)
	cookies := v.http.Jar.Cookies(&url.URL{Scheme: "http", Host: s.URL[len("http://"):], Path: "/"})
	v.post(t, "/sign-out")
	tokens, err = s.Mem.Tokens().List(t.Context(), "")
	require.NoError(t, err)
	require.False(t, tokens[0].RevokedAt.IsZero())
	thief := s.visit(t)
	thief.http.Jar.SetCookies(&url.URL{Scheme: "http", Host: s.URL[len("http://"):]}, cookies)
	require.Equal(t, "/sign-in", thief.get(t, "/w/acme/runs").Path)
}

func TestOpenIDRefuses(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		change func(i *issuer)
		status int
		says   string
	}{
		"nobody of these groups":   {func(i *issuer) { i.claims = map[string]any{"groups": []string{"sales", "DEVS"}} }, 403, "None of your groups"},
		"no groups":                {func(i *issuer) { i.claims = map[string]any{"groups": nil} }, 403, "None of your groups"},
		"a tenant that is gone":    {func(i *issuer) { i.claims = map[string]any{"groups": "guests"} }, 403, "no tenant gone"},
		"no subject":               {func(i *issuer) { i.claims = map[string]any{"sub": ""} }, 502, "did not confirm"},
		"a refusal":                {func(i *issuer) { i.refuses = true }, 403, "denied access"},
		"a code that is not good":  {func(i *issuer) { i.status = 400 }, 502, "did not confirm"},
		"an issuer in trouble":     {func(i *issuer) { i.status = 500 }, 502, "did not confirm"},
		"another sign-in's token":  {func(i *issuer) { i.claims = map[string]any{"nonce": "other"} }, 502, "did not confirm"},
		"another program's token":  {func(i *issuer) { i.claims = map[string]any{"aud": "other"} }, 502, "did not confirm"},
		"another issuer's token":   {func(i *issuer) { i.claims = map[string]any{"iss": "https://other.example"} }, 502, "did not confirm"},
		"a token that has expired": {func(i *issuer) { i.claims = map[string]any{"exp": 1} }, 502, "did not confirm"},
		"an issuer that is away":   {func(i *issuer) { i.Close() }, 502, "is not responding"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, i := openIDSite(t)
			c.change(i)
			v := s.visit(t)
			got := v.get(t, "/sign-in/openid")
			require.Equal(t, c.status, got.Status)
			require.Contains(t, got.Body, c.says)
			require.Equal(t, "/sign-in", v.get(t, "/w/acme/runs").Path)
			tokens, err := s.Mem.Tokens().List(t.Context(), "")
			require.NoError(t, err)
			require.Empty(t, tokens)
		})
	}
}

// Nobody can be signed in by a link of somebody else.
func TestOpenIDState(t *testing.T) {
	t.Parallel()
	s, _ := openIDSite(t)
	v := s.visit(t)
	got := v.get(t, "/sign-in/openid/done?code=code-1&state=")
	require.Equal(t, 400, got.Status)
	v.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	require.Equal(t, 303, v.get(t, "/sign-in/openid").Status)
	require.Equal(t, 400, v.get(t, "/sign-in/openid/done?code=code-1&state=other").Status)
	require.Equal(t, 400, v.get(t, "/sign-in/openid/done?code=code-1&state=other").Status)
}

func TestOpenIDCheck(t *testing.T) {
	t.Parallel()
	good := OpenID{
		Issuer: "https://id.example", ClientID: "triggerd", Scopes: []string{"openid"}, Access: []Access{{"ops", trigger.RoleAdmin, ""}}, PublicURL: "https://triggerd.example",
	}
	require.NoError(t, good.Check())
	for flag, change := range map[string]func(*OpenID){
		"--oidc-issuer": func(o *OpenID) { o.Issuer = "http://id.example" }, "--oidc-client-id": func(o *OpenID) { o.ClientID = "" }, "--oidc-scopes": func(o *OpenID) { o.Scopes = nil },
		"--oidc-access": func(o *OpenID) { o.Access = nil }, "--public-url": func(o *OpenID) { o.PublicURL = "" },
	} {
		o := good
		change(&o)
		require.ErrorContains(t, o.Check(), flag)
	}
	open := good
	open.PublicURL = "http://triggerd.example"
	require.ErrorContains(t, open.Check(), "must be https")
	open.PublicURL = "http://localhost:8080"
	require.NoError(t, open.Check())
	for text, want := range map[string]Access{
		"ops=admin": {"ops", trigger.RoleAdmin, ""}, "cn=devs,dc=x=editor:acme": {"cn=devs,dc=x", trigger.RoleEditor, "acme"}, "all=viewer:acme": {"all", trigger.RoleViewer, "acme"},
	} {
		got, err := ParseAccess(text)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, text := range []string{"", "ops", "=admin", "ops=admin:acme", "devs=editor", "devs=editor:A b", "bots=bot:acme", "x=root"} {
		_, err := ParseAccess(text)
		require.ErrorContains(t, err, "--oidc-access", text)
	}
}
