package providertest

import (
	"encoding/json"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// runOnGitHub is onGitHub in a parallel subtest.
func runOnGitHub(t *testing.T, name string, test func(*testing.T, *virtualWorld, *githubtest.GitHub)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		onGitHub(t, test)
	})
}

func failOperation(gh *githubtest.GitHub, operation string, status int, message string) {
	gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if r.Operation != operation {
			return nil
		}
		return &githubtest.Answer{Status: status, Body: map[string]string{"message": message}}
	})
}

func TestW33_LockedIssuesStayOpenAndAreNoOutage(t *testing.T) {
	t.Parallel()
	runOnGitHub(t, "idle", func(t *testing.T, v *virtualWorld, gh *githubtest.GitHub) {
		for n := range writestate.RefusalsMax {
			v.open(strconv.Itoa(n))
		}
		w := newClosingWorld(v, closingRules["idle"])
		failOperation(gh, "issues/create-comment", http.StatusForbidden, "Unable to create comment because issue is locked.")
		for n := range writestate.RefusalsMax {
			w.edit(strconv.Itoa(n), tracker.Edit{AddLabels: []string{"agent"}})
		}
		w.warn()
		w.expectOpenAfter(5 * quietWait)
		require.Contains(t, w.issue.labels(), "seen")
		require.Len(t, w.unwarned(), 1)
		refused, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Limit: 1})
		require.NoError(t, err)
		require.Empty(t, refused, "only failed writes count as refusals")
	})
}

func TestIdleWaitsForWhatAnOwnersPollLeftOut(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*githubtest.GitHub, *standInIssue){
		"an issue": func(_ *githubtest.GitHub, issue *standInIssue) { issue.fail(historyPart) },
		"a repository": func(gh *githubtest.GitHub, _ *standInIssue) {
			failOperation(gh, "issues/list-for-repo", http.StatusBadGateway, "Server Error")
		},
	} {
		runOnGitHub(t, name, func(t *testing.T, w *virtualWorld, gh *githubtest.GitHub) {
			w.feed = byPolls
			w.timing.GitHubPoll = poll.FastDefault
			w.Spec.Repositories = []string{"octo/*"}
			gh.Repo("octo/other").Open(writer, githubtest.IssueSpec{Title: "other"})
			issue := w.openOld("one")
			w.connect()
			w.subscribe("idle", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{BoardID: boardID}, Idle: "2m"})
			launched := func() (titles []string) {
				rows, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateDone}, Limit: 10})
				require.NoError(t, err)
				for i := range rows {
					titles = append(titles, rows[i].Title())
				}
				return titles
			}
			time.Sleep(trigger.SaveGrace - 2*time.Minute) // both issues are overdue at the save
			fail(gh, issue)
			issue.comment("Still broken")
			time.Sleep(3 * time.Minute)
			require.Equal(t, []string{"other"}, launched())
			gh.Intercept(nil)
			time.Sleep(4 * time.Minute)
			require.Contains(t, launched(), "one")
		})
	}
}

// The stand-in can't send this webhook, because its description of GitHub is older.
func TestTheWebhookOfAnIssueFieldHidesNoActivity(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	for name, values := range map[string][]object{
		"without values": nil,
		"with values":    {{"issue_field_name": "Priority", "single_select_option": object{"name": "Urgent"}}},
	} {
		runOnGitHub(t, name, func(t *testing.T, w *virtualWorld, gh *githubtest.GitHub) {
			repo := gh.Repo("octo/hello")
			issue := repo.Open(writer, githubtest.IssueSpec{Title: "one"})
			time.Sleep(time.Hour)
			w.connect()
			w.subscribe("active", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindActivity}}})
			time.Sleep(soon)
			issue.SetPriority(writer, "Urgent")
			body, err := json.Marshal(object{
				"action": "field_added", "sender": githubsync.User{Login: writer},
				"repository": githubsync.Repository{ID: repo.ID, FullName: repo.Name, HTMLURL: gh.URL + "/" + repo.Name},
				"issue":      object{"number": issue.Number, "title": "one", "updated_at": time.Now().Truncate(time.Second), "issue_field_values": values},
			})
			require.NoError(t, err)
			w.courier.deliver(Webhook{http.Header{
				"Content-Type": {"application/json"}, "X-Github-Event": {"issues"}, "X-Github-Delivery": {"1"},
				"X-Hub-Signature-256": {githubsync.Sign([]byte(Secret), body)},
			}, body})
			time.Sleep(catchUp)
			require.Equal(t, "Urgent", w.card("one").Planning.Priority)
			require.Equal(t, map[string]int{"one: active": 1}, w.fired())
		})
	}
}
