package manual

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// addresses returns the addresses of a search's results.
func addresses(t *testing.T, m *Manual, query string) (found []string) {
	t.Helper()
	results, err := m.Search(query)
	require.NoError(t, err)
	for _, r := range results {
		found = append(found, r.Address)
	}
	return found
}

func TestTheAnsweringPageIsAmongTheFirstThree(t *testing.T) {
	t.Parallel()
	m := New(docs, "dev")
	for query, answer := range map[string]string{
		"How do I undo what a trigger changed?":                  "docs/plan.md",
		"How can I see what a rule will do before I turn it on?": "docs/plan.md",
		"check policy in CI":                                     "docs/rules-in-git.md",
		"which issues will be closed":                            "docs/plan.md",
		"How do I close stale issues?":                           "docs/automations.md",
		"How do I connect a GitHub repository?":                  "docs/github.md",
		"Why didn't my trigger fire?":                            "docs/troubleshooting.md",
		"How do I stop a trigger that is changing many cards?":   "docs/plan.md",
		"How do I run a trigger every Monday morning?":           "docs/time.md",
		"How do I send a message to Slack?":                      "docs/recipes.md",
		"How does my bot verify the signature of a launch?":      "docs/http-bots.md",
		"How do I back up the database?":                         "docs/ops/backup.md",

		"timezone":          "docs/time.md",
		"What is a tenant?": "docs/reference/glossary.md",
		"labels_all":        "docs/triggers.md",
		"--dry-run":         "docs/triggers.md",
		"triggers.yaml:7: must not have more than 200 nested levels": "docs/reference/input.md",
	} {
		found := addresses(t, m, query)
		var pages []string
		for _, result := range found[:min(len(found), 3)] {
			page, _, _ := strings.Cut(result, "#")
			pages = append(pages, page)
		}
		assert.Contains(t, pages, Address(answer), query)
	}
}

func TestAnErrorsAddressesDoNotChangeItsResults(t *testing.T) {
	t.Parallel()
	m := New(docs, "dev")
	for _, message := range []string{"%s returned 401 Unauthorized", "dial tcp %s: connect: connection refused"} {
		want := addresses(t, m, fmt.Sprintf(message, ""))
		for _, address := range []string{"127.0.0.1:8080", "http://127.0.0.1:4000/hooks/crm", "localhost:3000", "[::1]:80", "crm.example:443"} {
			assert.Equal(t, want, addresses(t, m, fmt.Sprintf(message, address)), address)
		}
		assert.Regexp(t, "troubleshooting|http-bots", want[0], message)
	}
	assert.NotEmpty(t, addresses(t, m, "127.0.0.1"))
}

func TestAnApplicationsQuestionsAreAnsweredAmongTheFirstThree(t *testing.T) {
	t.Parallel()
	m := New(docs, "dev")
	for query, answer := range map[string]string{
		"show names instead of ids":   "docs/reference/board-changes.md#display-names-show-names-instead-of-ids",
		"change the logo":             "docs/customers.md#show-your-products-name-and-link-back-to-it",
		"link back to my application": "docs/customers.md#show-your-products-name-and-link-back-to-it",
		"send to zapier":              "docs/reference/members.md#members-bots-send-to-slack-zapier-or-a-webhook",
		"delete a customer":           "docs/customers.md#suspend-or-delete-a-customer",
	} {
		found := addresses(t, m, query)
		assert.Contains(t, found[:min(len(found), 3)], Address(answer), query)
	}
}

func TestTheAnsweringSectionIsAmongTheFirstFive(t *testing.T) {
	t.Parallel()
	m := New(docs, "dev")
	for query, answer := range map[string]string{
		"see the request that was sent": "docs/http-bots.md#see-the-request-that-was-sent-and-its-response",
		"previous version of a trigger": "docs/triggers.md#undo-an-edit-restore-a-previous-version-of-a-trigger",
		"retry all tenants":             "docs/troubleshooting.md#group-failures-by-cause-and-retry-in-all-tenants",
		"change webhook url":            "docs/http-bots.md#change-the-webhook-url",
		"queue is slow":                 "docs/reference/waits.md#backlogs-a-long-or-slow-queue",

		"resend a failed job":       "docs/troubleshooting.md#retry-a-failed-launch",
		"limit requests per second": "docs/http-bots.md#rate-limit-throttle-requests-per-second-or-minute",
		"my endpoint is down":       "docs/http-bots.md#circuit-breaker-when-a-bot-is-down",
		"integrate with my app":     "docs/your-application.md",
	} {
		found := addresses(t, m, query)
		assert.Contains(t, found[:min(len(found), 5)], Address(answer), query)
	}
}

func TestTheAnsweringSectionIsFirst(t *testing.T) {
	t.Parallel()
	m := New(docs, "dev")
	for query, answer := range map[string]string{
		"lost token":        "docs/reference/boards.md#replace-a-lost-token",
		"I forgot my token": "docs/reference/boards.md#replace-a-lost-token",
		"email":             "docs/recipes.md#send-email",
		"backup":            "docs/ops/backup.md",
		"order of rules":    "docs/triggers.md#order-of-triggers",

		"many repositories":    "docs/switch-from-actions.md#share-one-policy-among-many-repositories",
		"exempt label":         "docs/switch-from-actions.md#add-an-exempt-label",
		"label by branch name": "docs/switch-from-actions.md#label-by-branch-name",

		"first-time contributor": "docs/pull-request-rules.md#welcome-a-first-time-contributor",
		"dependabot":             "docs/pull-request-rules.md#label-or-skip-pull-requests-from-dependabot-or-renovate",
		"downgrade":              "docs/ops/upgrade.md#roll-back-or-downgrade-to-an-older-version",
		"remove a user":          "docs/ops/security.md#add-or-remove-a-user",
	} {
		found := addresses(t, m, query)
		require.NotEmpty(t, found, query)
		assert.Equal(t, Address(answer), found[0], query)
	}
}

func TestPagesForContributorsAreNotSearched(t *testing.T) {
	t.Parallel()
	m := manualOf("dev", map[string]string{"adr/a.md": "lease", "dev/a.md": "lease", "devices.md": "lease"})
	require.Equal(t, []string{"/manual/devices"}, addresses(t, m, "lease"))
}

func TestRanking(t *testing.T) {
	t.Parallel()
	// In each case, the first result is the last by name.
	for name, c := range map[string]struct {
		files        map[string]string
		query, first string
	}{
		"a heading before text": {map[string]string{"a.md": "# A\n## Other\nRetries", "b.md": "# B\n## Retries\nOther"}, "retry", "/manual/b#retries"},
		"a guide first":         {map[string]string{"reference/a.md": "# Leases", "s.md": "# Leases"}, "lease", "/manual/s"},
		"an identifier":         {map[string]string{"a.md": "labels, all labels", "b.md": "`if.labels_all`"}, "labels_all", "/manual/b"},
		"a phrase":              {map[string]string{"a.md": "guard the storm", "b.md": "the storm guard"}, "storm guard", "/manual/b"},
		"a contraction":         {map[string]string{"a.md": "It did fire, or not", "b.md": "It did not fire, or"}, "didn’t fire", "/manual/b"},
		"a synonym":             {map[string]string{"a.md": "A board", "b.md": "A tenant"}, "workspaces", "/manual/b"},
		"only a stop word":      {map[string]string{"a.md": "`if`", "b.md": "`when`"}, "when", "/manual/b"},
		"no stop words":         {map[string]string{"a.md": "# How do I", "b.md": "Sizing"}, "How do I size it?", "/manual/b"},
	} {
		found := addresses(t, manualOf("dev", c.files), c.query)
		require.NotEmpty(t, found, name)
		assert.Equal(t, c.first, found[0], name)
	}
}

func TestTheFirstResultsAreOfDifferentPages(t *testing.T) {
	t.Parallel()
	m := manualOf("dev", map[string]string{"a.md": "# A\n## One\nlease\n## Two\nlease", "b.md": "# B\n## Three\nlease"})
	require.Equal(t, []string{"/manual/a#one", "/manual/b#three", "/manual/a#two"}, addresses(t, m, "lease"))
}

func TestAnExcerptShowsTheMatchingWords(t *testing.T) {
	t.Parallel()
	filler := strings.Repeat("word ", 100)
	m := manualOf("dev", map[string]string{"a.md": "# Page\n## Part\nFirst.\n\n" + filler + "the café's `<b>` *retries* end. " + filler})
	results, err := m.Search("retry in the café")
	require.NoError(t, err)
	require.Len(t, results, 1)
	require.Equal(t, []string{"Page", "Part"}, []string{results[0].Page, results[0].Heading})
	var shown strings.Builder
	for _, fragment := range results[0].Excerpt {
		if fragment.Matches {
			fragment.Text = "[" + fragment.Text + "]"
		}
		shown.WriteString(fragment.Text)
	}
	require.Regexp(t, `^… (word ){7}the \[café's\] <b> \[retries\] end\. (word ){28}…$`, shown.String())
}

func TestAQueryIsBounded(t *testing.T) {
	t.Parallel()
	m := manualOf("dev", map[string]string{"a.md": "lease"})
	require.Len(t, addresses(t, m, "x lease"), 1)
	require.Empty(t, addresses(t, m, strings.Repeat("é", QueryMaxLength)+" lease"))
	require.Empty(t, addresses(t, m, strings.Repeat("x ", queryMaxWords)+"lease"))
}

func FuzzSearch(f *testing.F) {
	for _, seed := range []string{"", "  ", "'", "n't 't", "--", "\xff\x00", "İ’t _a-", "can't lease"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		results, err := manualOf("dev", map[string]string{"a.md": "# A\n```\n" + text + "\n```"}).Search(text)
		require.NoError(t, err)
		require.LessOrEqual(t, len(results), resultsMax)
	})
}
