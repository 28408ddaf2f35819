package cli

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDemo(t *testing.T) {
	t.Parallel()
	r := command(t, "demo")
	require.Zero(t, r.code, r.err)
	for _, says := range []string{
		" connections:\n",
		" triggers:\n",
		"GitHub sends issues.opened: acme/greeter#1, Greeting is empty without a name\n  event 1 ",
		"again, as after a lost response: duplicate\n",
		"-ship-it by implementer\n",
		"$ triggerd launches ls\nLAUNCH ",
		"fix-bugs-once     Event 1 (card.created by maintainer) fired the trigger",
		"\n2 of 2 launches reached the bot exactly once.\n",
	} {
		require.Contains(t, r.out, says)
	}
	require.Regexp(t, `example-3 +Dark mode +\w+ [\d, ]+ \+stale, comment · \w+ [\d, ]+ moves to Closed\n`, r.out)
	require.Regexp(t, `(?s)4 cards change.*trigger tidy fires for 5 cards.*Roadmap.*triggers undo tidy --yes\n.*All 5 cards are open again`, r.out)
	cause := find(t, r.out, `launches causes\nCAUSE .*\n(\w+) +3 .* returned 404.*\n\n`)
	require.Contains(t, r.out, "--cause "+cause+" --yes\nretry: 3 applied, 0 rejected\n")
	require.Regexp(t, `(\d/ship +orders-\d +done .* the bot accepted the launch.*\n){3}`, r.out)
	require.Equal(t, 2, strings.Count(r.out, "GitHub sends"))
	require.Equal(t, 2, strings.Count(r.out, "gets a signed request"))
	require.NotRegexp(t, `~[a-z0-9]{6}|[0-9a-f]{8}-`, r.out, "names, no ids")
	require.Empty(t, r.err)
}

func TestDemosSideBySide(t *testing.T) {
	t.Parallel()
	for range 3 {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			r := command(t, "demo")
			require.Zero(t, r.code)
			require.Contains(t, r.out, "2 of 2 launches reached the bot exactly once")
		})
	}
}

func TestDemoStays(t *testing.T) {
	t.Parallel()
	p := begin(t, "demo", "--stay")
	p.out.await(t, "GitHub's webhook goes to")
	out := p.out.String()
	require.Contains(t, out, "2 of 2 launches reached the bot exactly once")
	token := find(t, out, `(trg_\S+)`)
	effects := find(t, out, `(http://\S+) TRIGGERD_TENANT=demo\n`) + "/v1/tenants/demo/effects"
	status, body := ask(t, http.MethodGet, effects, nil, map[string]string{"Authorization": "Bearer " + token})
	require.Equal(t, http.StatusOK, status)
	require.Equal(t, 2, strings.Count(body, `"outcome":"launched"`))
	for _, name := range []string{"greet-new-issues", "fix-bugs-once"} {
		dryRun := strings.TrimSuffix(effects, "effects") + "subscriptions/" + name + "/dry-run"
		status, body = ask(t, http.MethodPost, dryRun, nil, map[string]string{"Authorization": "Bearer " + token})
		require.Equal(t, http.StatusOK, status)
		require.NotContains(t, body, `"warnings"`)
	}
	status, _ = ask(t, http.MethodGet, effects, nil, nil)
	require.Equal(t, http.StatusUnauthorized, status)
	p.interrupt()
	p.end(t)
	require.Zero(t, p.result(t).code)
}

func TestADemoThatCannotListen(t *testing.T) {
	t.Parallel()
	r := command(t, "demo", "--listen", "127.0.0.1:99999")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.err, "99999")
	require.NotContains(t, r.out, "exactly once")
}

// An interrupt in the middle ends it, and it claims nothing.
func TestADemoThatIsInterrupted(t *testing.T) {
	t.Parallel()
	p := begin(t, "demo")
	p.out.await(t, "issues.opened")
	p.interrupt()
	p.end(t)
	if p.code != 0 { // else it was through
		require.Equal(t, 1, p.code)
		require.NotContains(t, p.out.String(), "exactly once")
	}
}
