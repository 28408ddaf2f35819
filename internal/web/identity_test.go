package web

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The ID token of the stand-in has a verified address and the group devs, unless a case replaces them.
func TestOpenIDClaims(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	type values = map[string]any
	bare := values{"email": nil, "email_verified": nil, "groups": nil}
	const byGroup, byDomain = "devs=editor:acme", "domain:example.com=editor:acme"
	s, i := openIDSite(t)
	for _, c := range []struct {
		name, rules     string
		token, userInfo values
		session         string // the name of an editor's session
		status          int
		says            string
	}{
		{name: "all claims at UserInfo", rules: byGroup, token: bare, userInfo: values{"email": "a@example.com", "groups": []string{"devs"}}, session: "a@example.com"},
		{name: "groups at UserInfo", rules: byGroup, token: values{"groups": nil}, userInfo: values{"groups": "devs"}, session: "mona@example.com"},
		{name: "the ID token wins", rules: "ops=admin;" + byGroup, token: values{"email": nil}, userInfo: values{"groups": "ops"}, session: "1"},
		{name: "UserInfo of somebody else", rules: byGroup, token: bare, userInfo: values{"sub": "2", "groups": "devs"}, status: 502, says: "did not confirm"},
		{name: "UserInfo fails, and decides", rules: "guests=viewer:acme;" + byDomain, token: values{"groups": nil}, userInfo: values{"error": 1}, status: 502, says: "did not confirm"},
		{name: "UserInfo fails, and only names", rules: byGroup, token: values{"email": nil}, userInfo: values{"error": 1}, session: "1"},
		{name: "no address", rules: byGroup, token: values{"email": nil, "preferred_username": "mona"}, session: "mona"},
		{name: "an unverified address is no name", rules: byGroup, token: values{"email_verified": false, "preferred_username": "mona"}, session: "mona"},
		{name: "names that fit no token", rules: byGroup, token: values{"email": strings.Repeat("e", 101), "preferred_username": "a\nb", "sub": strings.Repeat("s", 255)}, session: strings.Repeat("s", 100)},
		{name: "too many groups", rules: byGroup, token: values{"groups": nil, "_claim_names": values{"groups": "src1"}, "_claim_sources": values{"src1": values{"endpoint": i.URL + "/groups"}}}, status: 403, says: "too many"},
		{name: "everyone is no wildcard", rules: "everyone=admin", token: values{"groups": nil}, status: 403, says: "None of your groups"},
		{name: "a domain", rules: byDomain, token: values{"groups": nil, "email": "Mona@EXAMPLE.com"}, session: "Mona@EXAMPLE.com"},
		{name: "an address", rules: "email:hubot@example.com=admin;email:mona@example.com=editor:acme", session: "mona@example.com"},
		{name: "verified as a string", rules: byDomain, token: values{"email_verified": "true"}, session: "mona@example.com"},
		{name: "verified at UserInfo", rules: byDomain, token: values{"email_verified": nil}, userInfo: values{"email": "mona@example.com", "email_verified": "true"}, session: "mona@example.com"},
		{name: "unverified", rules: byDomain, token: values{"email_verified": "false"}, status: 403, says: "not verified"},
		{name: "not known to be verified", rules: byDomain, token: values{"email_verified": nil}, status: 403, says: "not verified"},
		{name: "another address is verified", rules: byDomain, token: values{"email_verified": nil}, userInfo: values{"email": "mona@other.example", "email_verified": true}, status: 403, says: "not verified"},
		{name: "no address was verified", rules: byDomain, token: values{"email": nil}, userInfo: values{"email": "mona@example.com"}, status: 403, says: "not verified"},
		{name: "a subdomain", rules: byDomain, token: values{"email": "mona@sub.example.com"}, status: 403, says: "Neither your groups"},
		{name: "a longer domain", rules: byDomain, token: values{"email": "mona@example.com@notexample.com"}, status: 403, says: "Neither your groups"},
		{name: "a look-alike", rules: "email:k@example.com=admin", token: values{"email": "\u212a@example.com"}, status: 403, says: "Neither your groups"},
		{name: "a group that looks like a rule", rules: byDomain, token: values{"email": "a@other.example", "groups": "domain:example.com"}, status: 403, says: "Neither your groups"},
		{name: "a group with a colon", rules: "domain:admins=editor:acme", token: values{"groups": "domain:admins"}, session: "mona@example.com"},
	} {
		i.claims = c.token
		i.userInfo = c.userInfo
		s.pages.openID.Access = nil
		for text := range strings.SplitSeq(c.rules, ";") {
			rule, err := ParseAccess(text)
			require.NoError(t, err)
			s.pages.openID.Access = append(s.pages.openID.Access, rule)
		}
		s.pages.refused = s.pages.Logger // without sampling, so that every line is checked for secrets
		v := s.visit(t)
		got := v.get(t, openIDPath+"?to=/w/acme/runs")
		if c.session != "" {
			require.Contains(t, got.Body, "<b>"+c.session+"</b><br>Editor in acme", c.name)
			continue
		}
		require.Equal(t, c.status, got.Status, c.name)
		require.Contains(t, got.Body, c.says, c.name)
		require.Equal(t, "/sign-in", v.get(t, "/w/acme/runs").Path, c.name)
	}
	s.CheckHidden(t, "the log", s.Logs.String())
}

func TestOpenIDFailuresAreExplained(t *testing.T) {
	t.Parallel()
	s, i := openIDSite(t)
	s.pages.openID.Issuer = i.URL + "/" // a slash too many is harmless
	i.claims = map[string]any{"groups": []string{"0001", "0002"}}
	require.Equal(t, http.StatusForbidden, s.visit(t).get(t, openIDPath).Status)
	require.Contains(t, s.Logs.String(), `"person":"mona@example.com","email_verified":true,"groups":["0001","0002"],"claims":["aud","email",`)

	i.refuses = true
	require.Contains(t, s.visit(t).get(t, openIDPath).Body, "access_denied: scope &lt;groups&gt; is not allowed")
	require.Contains(t, s.Logs.String(), "access_denied: scope <groups> is not allowed")

	s.pages.openID.provider = nil
	s.pages.openID.Issuer = strings.Replace(i.URL, "127.0.0.1", "localhost", 1)
	require.Contains(t, s.visit(t).get(t, openIDPath).Body, "a different issuer URL than --oidc-issuer")
	require.Contains(t, s.Logs.String(), i.URL)
}

func TestOpenIDBehindProxy(t *testing.T) {
	t.Parallel()
	for name, mode := range proxyModes {
		i := newIssuer(t)
		s := proxied(t, mode, &OpenID{
			Issuer: i.URL, ClientID: "triggerd", ClientSecret: "client-secret", Scopes: []string{"openid"}, GroupsClaim: "groups",
			Access: []Access{{Group: "devs", Role: trigger.RoleEditor, Tenant: "acme"}},
		})
		v := s.visit(t)
		const link = "/sign-in/openid?to=%2Fw%2Facme%2Fruns"
		require.Contains(t, v.get(t, "/w/acme/runs").Body, `href="`+mode.prefix+link+`"`, name)
		require.Equal(t, mode.prefix+"/w/acme/runs", v.get(t, link).Path, name)
		require.Equal(t, s.URL+openIDBack, i.asked.Get("redirect_uri"), name)
	}
}

func TestADomainAdmitsNoPersonalGoogleAccount(t *testing.T) {
	t.Parallel()
	var who claims
	require.NoError(t, json.Unmarshal([]byte(`{"iss": "https://accounts.google.com", "email": "mona@example.com", "email_verified": true}`), &who))
	provider := new(openID)
	require.False(t, provider.matches(Access{Group: "domain:example.com"}, who))
	require.True(t, provider.matches(Access{Group: "email:mona@example.com"}, who))
	who["hd"] = json.RawMessage(`"example.com"`)
	require.True(t, provider.matches(Access{Group: "domain:example.com"}, who))
}
