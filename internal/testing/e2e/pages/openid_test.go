//go:build soak

package pages_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
)

type values = map[string]any

// providerConfig configures testdata/provider/provider.mjs.
type providerConfig struct {
	Issuer        string `json:"issuer"`
	Client        values `json:"client"`
	Claims        values `json:"claims"`
	ClaimsInToken bool   `json:"claims_in_token"`
}

// People sign in with a browser at a third-party OpenID provider, the npm package oidc-provider.
func TestSoakOpenIDProvider(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/provider")))
	install := exec.Command(program(t, "npm", "npm"), "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
	install.Dir = dir
	output, err := install.CombinedOutput()
	require.NoError(t, err, "%s", output)

	const address = "mona@example.com"
	verified := values{"email": address, "email_verified": true, "groups": []string{"platform"}}
	for name, c := range map[string]struct {
		claims, client values
		inToken        bool
		access         string
		flags          []string
		// session is the name with which the person is signed in. Otherwise the page says problem, and the log has logged.
		session, problem, logged string
	}{
		"claims at UserInfo":       {claims: verified, session: address},
		"claims in the ID token":   {claims: verified, inToken: true, session: address},
		"nginx-sub-path":           {claims: verified, session: address},
		"apache-plain-reverse":     {claims: verified, session: address},
		"secret in the body":       {claims: verified, client: values{"token_endpoint_auth_method": "client_secret_post"}, session: address},
		"public client":            {claims: verified, client: values{"token_endpoint_auth_method": "none", "client_secret": ""}, session: address},
		"hosted domain":            {claims: values{"email": address, "hd": "example.com"}, access: "example.com=admin", flags: []string{"--oidc-groups-claim", "hd"}, session: address},
		"verified as a string":     {claims: values{"email": address, "email_verified": "true"}, access: "domain:example.com=admin", session: address},
		"unverified, by group":     {claims: values{"email": address, "email_verified": false, "groups": []string{"platform"}, "preferred_username": "mona"}, session: "mona"},
		"unverified, by address":   {claims: values{"email": address, "email_verified": false}, access: "email:" + address + "=admin", problem: "not verified", logged: `"email_verified":false`},
		"no address and no name":   {claims: values{"groups": []string{"platform"}}, inToken: true, session: "account-1"},
		"groups are ids":           {claims: values{"groups": []string{"0001"}}, problem: "None of your groups", logged: `"groups":["0001"]`},
		"the scope is not allowed": {claims: verified, client: values{"scope": "openid email"}, problem: "invalid_scope: requested scope is not allowed", logged: "invalid_scope"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			listen := freeport.Address(t)
			s := &site{URL: publicURL(t, listen)}
			providerAddress := freeport.Address(t)
			config := providerConfig{
				Issuer: "http://" + strings.Replace(providerAddress, "127.0.0.1", "localhost", 1), // another site, as in production
				Client: values{"client_id": "triggerd", "client_secret": "se+cr/et", "redirect_uris": []string{s.URL + "/sign-in/openid/done"}},
				Claims: c.claims, ClaimsInToken: c.inToken,
			}
			maps.Copy(config.Client, c.client)
			secret := config.Client["client_secret"].(string)
			if secret == "" {
				delete(config.Client, "client_secret")
			}
			text, err := json.Marshal(config)
			require.NoError(t, err)
			provider := exec.Command(program(t, "node", "nodejs"), "provider.mjs", string(text))
			provider.Dir = dir
			serve(t, providerAddress, provider)
			s.Replica = chaos.Serve(t, []string{"TRIGGERD_OIDC_CLIENT_SECRET=" + secret}, "pages", append(c.flags,
				"--in-memory", "--listen", listen, "--public-url", s.URL,
				"--oidc-issuer", config.Issuer, "--oidc-client-id", "triggerd", "--oidc-access", cmp.Or(c.access, "platform=admin"))...)
			s.practice(t)

			p := browser.Open(t, s.URL+"/w/home/runs")
			if c.problem != "" {
				p.Allow("403 (Forbidden)")
			}
			p.Click(`a[href*="/sign-in/openid"]`, "")
			if c.client["scope"] == nil {
				p.Click("button", "Allow")
			}
			if c.problem != "" {
				p.See("main", c.problem)
				chaos.Eventually(t, "the log has "+c.logged, func() bool { return strings.Contains(s.Logged(), c.logged) })
				return
			}
			p.At("/w/home/runs")
			p.See(`[aria-label="`+c.session+`: account and theme"]`, "")
		})
	}
}
