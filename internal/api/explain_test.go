package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/text/urlpath"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// goodDraft is a valid draft for a dry run.
const goodDraft = `{"name":"draft","bot":"implementer","on":{"kinds":["card.labeled","card.created"]},"if":{"labels_all":["Bug"]}}`

func decoded[T any](t *testing.T, a answer) (v T) {
	t.Helper()
	require.Equal(t, http.StatusOK, a.Status, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &v))
	return v
}

// history returns a server that has handled an issue's webhooks and launched a bot.
func history(t *testing.T) *bundle {
	t.Helper()
	b := start(t)
	b.Subscribe(t)
	for _, name := range []string{"issues.opened", "issues.labeled", "issues.unlabeled"} {
		b.merge(t, servertest.Payload(t, name))
	}
	servertest.Recv(t, b.Settled)
	b.AwaitTail(t)
	return b
}

func TestDryRunByAPI(t *testing.T) {
	t.Parallel()
	b := history(t)
	viewer := b.token(t, "acme")
	rows := b.state(t).Rows
	dry := decoded[ops.DryRun](t, b.post(t, viewer, "/v1/tenants/acme/subscriptions/dry-run", goodDraft))
	require.Len(t, dry.Verdicts, len(b.Events(t)))
	require.Equal(t, 1, dry.Fired)
	oldest := dry.Verdicts[len(dry.Verdicts)-1]
	require.True(t, oldest.Fires, "the created one, with its label")
	require.Equal(t, tracker.KindCreated, oldest.EventKind)
	require.Equal(t, servertest.IssueCard(), oldest.CardID)
	require.NotNil(t, oldest.Conditions, "a list, and not null")
	require.NotEmpty(t, dry.Notes)

	dry = decoded[ops.DryRun](t, b.post(t, viewer, "/v1/tenants/acme/subscriptions/greet/dry-run?last=1", ""))
	require.Len(t, dry.Verdicts, 1)
	require.Equal(t, "greet", dry.Verdicts[0].SubscriptionID)
	require.False(t, dry.Verdicts[0].Fires)
	require.Positive(t, dry.Next)
	dry = decoded[ops.DryRun](t, b.post(t, viewer, fmt.Sprintf("/v1/tenants/acme/subscriptions/greet/dry-run?before=%d&card=%s", dry.Next, servertest.IssueCard()), ""))
	require.Equal(t, 1, dry.Fired)
	require.Zero(t, dry.Next)
	refusedField(t, b.post(t, viewer, "/v1/tenants/acme/subscriptions/greet/dry-run?card=nobody", ""), "query.card")
	require.Equal(t, rows, b.state(t).Rows, "nothing was written")

	require.Equal(t, 404, b.post(t, viewer, "/v1/tenants/acme/subscriptions/sub-9/dry-run", "").Status)
	require.Equal(t, 404, b.post(t, b.token(t, "other"), "/v1/tenants/other/subscriptions/greet/dry-run", "").Status)
	require.Equal(t, 404, b.post(t, b.token(t, "other"), "/v1/tenants/acme/subscriptions/dry-run", goodDraft).Status)
	for query, field := range map[string]string{
		"last=0": "query.last", "last=1001": "query.last", "last=s3cret": "query.last", "before=-1": "query.before", "before=s3cret": "query.before",
		"card=s3cret'": "query.card",
	} {
		for path, body := range map[string]string{"dry-run": goodDraft, "greet/dry-run": ""} {
			a := b.post(t, viewer, "/v1/tenants/acme/subscriptions/"+path+"?"+query, body)
			require.Equal(t, 422, a.Status, query)
			require.Equal(t, field, a.problem(t).Errors[0].Field)
		}
	}
}

func TestExplainByAPI(t *testing.T) {
	t.Parallel()
	b := history(t)
	viewer := b.token(t, "acme")
	path := "/v1/tenants/acme/cards/" + servertest.IssueCard() + "/explain"
	page := decoded[Page[ops.Explanation]](t, b.get(t, viewer, path+"?subscription=greet"))
	require.Len(t, page.Items, 1)
	got := page.Items[0]
	require.Equal(t, ops.AnswerFired, got.Answer)
	require.Contains(t, got.Sentence, "run run-1")
	require.Equal(t, trigger.OutcomeLaunched, got.Row.Outcome)
	require.True(t, got.Verdict.Fires)
	require.NotNil(t, got.Latest)
	require.Equal(t, page, decoded[Page[ops.Explanation]](t, b.get(t, viewer, path)), "of all subscriptions there is one")
	require.Empty(t, decoded[Page[ops.Explanation]](t, b.get(t, viewer, path+"?after=greet")).Items)
	require.Equal(t, ops.AnswerCardUnknown, decoded[Page[ops.Explanation]](t, b.get(t, viewer, "/v1/tenants/acme/cards/nobody/explain")).Items[0].Answer)
	require.Equal(t, 404, b.get(t, viewer, path+"?subscription=sub-9").Status)
	require.Equal(t, 404, b.get(t, b.token(t, "other"), path).Status)
	require.Equal(t, 404, b.get(t, b.token(t, "other"), "/v1/tenants/other/cards/"+servertest.IssueCard()+"/explain?subscription=greet").Status)
	require.Equal(t, 404, b.get(t, b.token(t, ""), "/v1/tenants/nobody/cards/x/explain").Status)
	// A mirror's id holds an @, and a long one a ~.
	for _, mirror := range []string{servertest.IssueCard() + "@01a22c7d-3f36-762c-b823-8fc801930bf0", "~" + servertest.IssueCard()} {
		answer := b.get(t, viewer, "/v1/tenants/acme/cards/"+url.PathEscape(mirror)+"/explain")
		require.Equal(t, 200, answer.Status, mirror)
		require.Equal(t, mirror, decoded[Page[ops.Explanation]](t, answer).Items[0].CardID)
		require.Equal(t, "card not found", b.post(t, viewer, "/v1/tenants/acme/subscriptions/greet/dry-run?card="+url.QueryEscape(mirror), "").problem(t).Errors[0].Message)
	}

	// More than a page of subscriptions.
	for i := range ops.ExplainSubscriptionsMax {
		id := fmt.Sprintf("s-%03d", i)
		require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &trigger.Subscription{
			TenantID: "acme", ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{Disabled: true, BotID: servertest.BotID, If: trigger.Conditions{LabelsAll: []string{"x"}}},
		}))
	}
	page = decoded[Page[ops.Explanation]](t, b.get(t, viewer, path))
	require.Len(t, page.Items, ops.ExplainSubscriptionsMax)
	require.Equal(t, ops.AnswerDisabled, page.Items[1].Answer)
	page = decoded[Page[ops.Explanation]](t, b.get(t, viewer, path+"?after="+url.QueryEscape(page.Next)))
	require.Len(t, page.Items, 1)
	require.Empty(t, page.Next)
}

func TestLogByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.Subscribe(t)
	viewer := b.token(t, "acme")
	const path = "/v1/tenants/acme/subscriptions/greet/log"
	require.NotNil(t, decoded[Page[ops.LogEntry]](t, b.get(t, viewer, path)).Items)
	_, err := b.Mem.HeadLift(t.Context(), "acme")
	require.NoError(t, err)
	_, err = b.Mem.SeqAllocate(t.Context(), "acme", 7, false)
	require.NoError(t, err)
	for i, s := range trigger.States() {
		b.rowIn(t, int64(i+1), s)
	}
	var answers []ops.Answer
	next, pages := "", 0
	for {
		page := decoded[Page[ops.LogEntry]](t, b.get(t, viewer, path+"?limit=3&after="+next))
		for _, e := range page.Items {
			answers = append(answers, e.Answer)
			require.NotEmpty(t, e.Sentence)
		}
		pages++
		if next = page.Next; next == "" {
			break
		}
		require.NotContains(t, next, "acme", "it is opaque")
	}
	require.Equal(t, 3, pages)
	require.Equal(t, []ops.Answer{
		ops.AnswerWaits, ops.AnswerDiscarded, ops.AnswerHeldByPause, ops.AnswerReconcile, ops.AnswerFailed, ops.AnswerFired,
		ops.AnswerRunning, ops.AnswerClaimed, ops.AnswerPending,
	}, answers)
	require.Equal(t, 404, b.get(t, viewer, "/v1/tenants/acme/subscriptions/sub-9/log").Status)
	require.Equal(t, 404, b.get(t, b.token(t, "other"), path).Status)
	for name, cursor := range map[string]string{
		"another subscription's": newCursor("log/acme/sub-2", "3"), "another list's": newCursor("effects", "acme/000000000003|greet"),
		"another tenant's": newCursor("log/other/greet", "3"), "a huge one": newCursor("log/acme/greet", "99999999999999999999"), "garbage": "x",
	} {
		a := b.get(t, viewer, path+"?after="+cursor)
		require.Equal(t, 422, a.Status, name)
		require.Equal(t, "query.after", a.problem(t).Errors[0].Field)
	}
}

// A viewer can make the calls in docs/reference/explain.md.
func TestCallsOfTheExplainDocs(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/reference/explain.md")
	require.NoError(t, err)
	b := history(t)
	viewer, calls := b.token(t, "acme"), 0
	fill := strings.NewReplacer("=ship", "=greet", "/ship/", "/greet/", "octo%2Fhello%2312", url.QueryEscape(issueName), "octo,hello%2312", urlpath.Segment(issueName), "fixer", servertest.BotID)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "api ") {
			continue
		}
		m := curlLine.FindStringSubmatch(line)
		require.NotNil(t, m, "this test can't read: %s", line)
		calls++
		a := b.write(t, viewer, call{method: cmp.Or(m[1], http.MethodGet), path: "/v1/tenants/acme" + fill.Replace(m[2]), body: fill.Replace(m[3])})
		require.Equal(t, 200, a.Status, "%s\n%s", line, a.Body)
	}
	require.Equal(t, 7, calls)
}
