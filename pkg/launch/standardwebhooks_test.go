package launch

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// exampleSecrets runs the docs' commands that generate a bot's secret, and returns the secrets with their sources.
func exampleSecrets(t *testing.T) map[string]string {
	t.Helper()
	secrets := map[string]string{}
	generates := regexp.MustCompile("(\\w*SECRET=|`echo \")(\\w*\\$\\(openssl rand [-\\w ]+\\))")
	for _, page := range manual.Pages(t) {
		for _, match := range generates.FindAllStringSubmatch(page.Text, -1) {
			if strings.Contains(match[1], "WEBHOOK") {
				continue // a connection's secret
			}
			secret, err := exec.CommandContext(t.Context(), "sh", "-c", `printf %s "`+match[2]+`"`).Output()
			require.NoError(t, err)
			secrets[string(secret)] = page.Path
		}
	}
	require.GreaterOrEqual(t, len(secrets), 3)
	source, err := os.ReadFile("../botkit/example_test.go")
	require.NoError(t, err)
	secrets[regexp.MustCompile(`const secret = "(.*?)"`).FindStringSubmatch(string(source))[1]] = "botkit's example"
	return secrets
}

func TestExampleSecretsVerifyWithTheOfficialLibrary(t *testing.T) {
	tier.Needs(t, "OpenSSL")
	t.Parallel()
	sender := NewHTTP(HTTPParams{Timeout: wait.Deadline, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	for secret, source := range exampleSecrets(t) {
		verifier, err := standardwebhooks.NewWebhook(secret)
		require.NoError(t, err, source)
		bot := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if err := verifier.Verify(body, r.Header); err != nil {
				http.Error(w, err.Error(), http.StatusUnauthorized)
			}
		}))
		t.Cleanup(bot.Close)
		send := func(secret, next []byte) error {
			_, err := sender.Launch(t.Context(), trigger.LaunchRequest{
				Bot: trigger.BotSpec{URL: bot.URL}, Secret: secret, NextSecret: next, Key: "home/000000000001|ship~m2x7ab#1", Body: `{"title":"Tür <1>"}`,
			})
			return err
		}
		other := []byte("the secret before a rotation")
		require.NoError(t, send([]byte(secret), nil), source)
		require.NoError(t, send(other, []byte(secret)), source)
		require.Error(t, send(other, nil), source)
	}
}
