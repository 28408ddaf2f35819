package redact

import (
	"encoding/base64"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// The tokens are assembled here, so that scanners don't take this file for a leak.
const random = "k7Qx9mZp2Lw4Rt8vB3nY6cH1jD5fG0sAeUoIiTzXqWb"

func TestSecretsMasksShapes(t *testing.T) {
	t.Parallel()
	const report = "https://ci.example/triggerd/r/acme/000000000012/ship/0/"
	for text, want := range map[string]string{
		"token trg_" + random + ".":                                                      "token ***.",
		"xtrg_" + random:                                                                 "x***",
		"whsec_ab+/" + random + "=":                                                      "***",
		"+ curl " + report + random[:22] + "?claim=7":                                    "+ curl " + report + "***?claim=7",
		url.QueryEscape(report+random[:22]) + " x":                                       url.QueryEscape(report) + "*** x",
		strings.ReplaceAll(report, "/", `\/`) + random[:22]:                              strings.ReplaceAll(report, "/", `\/`) + "***",
		"http://h/sign-in/ABCDEFGHIJKLMNOPQRSTUVW234":                                    "http://h/sign-in/***",
		"ghp_" + random + " github_pat_11AB_" + random:                                   "*** ***",
		"ghp_" + strings.Repeat("a", 36):                                                 "***",
		`"a\nghs_` + random + `"`:                                                        `"a\n***"`,
		"\x1b[31mghp_\x1b[m\x1b[K" + random:                                              "\x1b[31m***",
		"xoxb-1234-5678-" + random:                                                       "***",
		"sk-ant-api03-" + random + ", sk-proj-" + random:                                 "***, ***",
		"DEPLOY_TOKEN=" + strings.Repeat("9f2c41d0", 5) + " x":                           "DEPLOY_TOKEN=*** x",
		"AKIA" + "ABCDEFGH23456789":                                                      "***",
		"aws_secret_access_key = " + random:                                              "aws_secret_access_key = ***",
		"eyJ" + random + ".eyJ" + random + "." + random:                                  "***",
		"a\n-----BEGIN RSA PRIVATE" + " KEY-----\nMII\n-----END RSA PRIVATE KEY-----\nb": "a\n***\nb",
		"a\n-----BEGIN PRIVATE" + " KEY-----\nMII":                                       "a\n***",
		"> Authorization: Basic bW9uYTpzZXNhbWU=":                                        "> Authorization: Basic ***",
		`{"h":"bearer ` + random + `"}`:                                                  `{"h":"bearer ***"}`,
		"https://x:p@ss@host/a mongodb://u:pw@h1,h2/db":                                  "https://***@host/a mongodb://***@h1,h2/db",
		"https://" + random + "@host/":                                                   "https://***@host/",
		"https://host/a?b=1&access_token=abc&c=2":                                        "https://host/a?b=1&access_token=***&c=2",
		"https://hooks.slack.com/services/T01/B02/" + random + " x":                      "https://hooks.slack.com/services/*** x",
		"https://discord.com/api/v10/webhooks/123/" + random:                             "https://discord.com/api/v10/webhooks/123/***",
	} {
		require.Equal(t, want, Secrets(text))
		require.Equal(t, want, Secrets(want), "masking twice changes nothing")
	}
}

func TestSecretsLeavesOrdinaryText(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"", "commit 4f2a9c1e7b3d5f6a8c0e2b4d6f8a0c1e3b5d7f9a\n\tfix: 100% of C:\\new\\table \xff é\\",
		"https://github.com/octo/hello/pull/12#issuecomment-1234567890 0198c1de-7b3a-7c11-9f2e-5a6b7c8d9e0f",
		"ssh://git@github.com/octo/hello http://localhost:8080/@vite/client http://h:80?to=a@b.example",
		"CREATE TRIGGER trg_users_set_updated_at_before_each_update_or_insert", "task-" + random, "sk-learn-pipeline-for-2024",
		"Bearer authentication/authorization is required", "npm_config_registry_url", "api_key = settings.service_api_key",
		"token = base64.urlsafe_b64encode(key)", "secret := sha256Sum512(key)", "password: /run/secrets/a1b2c3d4e5",
		"https://forum.example/r/golang/comments/abc/1/a_long_title_of_a_post", "/sign-in/openid?page_token=2",
	} {
		require.Equal(t, text, Secrets(text, "", "fix"))
	}
}

func TestSecretsMasksKnownValues(t *testing.T) {
	t.Parallel()
	const secret = `p9 K/Q"m<é\n2`
	for _, form := range []string{
		secret, url.QueryEscape(secret), url.PathEscape(secret), base64.StdEncoding.EncodeToString([]byte(secret)),
		`p9 K\/Q\"m\u003c\u00e9\\n2`, `p9 K\\\/Q\\\"m\\u003Cé\\\\n2`, "p9 K/\x1b[1m" + secret[5:],
	} {
		require.Equal(t, "a *** b ***", Secrets("a "+form+" b "+form, secret), form)
	}
	require.Equal(t, "*** and ***", Secrets("mona:open-sesame and open-sesame", "bW9uYTpvcGVuLXNlc2FtZQ=="))
	require.Equal(t, "***", Secrets("abcdefgh", "abcde", "defgh"), "values that overlap")
	require.Equal(t, `"***"`, Secrets(`"line 1\nline 2"`, "line 1\nline 2"))
}

// A quadratic search would take longer than the deadline for these texts.
func TestSecretsTakesLinearTime(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	start := time.Now()
	for _, part := range []string{`\`, "://a:", "eyJ", "/r/a/1", "-----BEGIN PRIVATE" + " KEY", "?token=a "} {
		text := strings.Repeat(part, 256<<10/len(part))
		require.NotContains(t, Secrets(text+" ghp_"+random, "aaaab"), random)
	}
	require.Less(t, time.Since(start), wait.Deadline)
}
