package api

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// limitScene is a customerScene with an admin.
type limitScene struct {
	*customerScene
	admin string
}

func newLimitScene(t *testing.T) *limitScene {
	t.Helper()
	s := newCustomerScene(t)
	return &limitScene{s, s.role(t, trigger.RoleAdmin, "", "root")}
}

func (s *limitScene) putTenant(token, text string) answer {
	s.t.Helper()
	return s.write(s.t, token, call{method: http.MethodPut, path: "/v1/tenants/acme", body: text})
}

func (s *limitScene) limit(limits string) {
	s.t.Helper()
	body[TenantView](s.t, s.putTenant(s.admin, `{"member_limits":`+limits+`}`), http.StatusOK)
}

func (s *limitScene) tenant() ops.TenantStatus {
	s.t.Helper()
	return body[ops.TenantStatus](s.t, s.write(s.t, s.admin, call{method: http.MethodGet, path: "/v1/tenants/acme"}), http.StatusOK)
}

func (s *limitScene) applyAsAdmin(file string) answer {
	s.t.Helper()
	return s.write(s.t, s.admin, call{method: http.MethodPost, path: "/v1/apply", body: fmt.Sprintf(`{"file":%q}`, file)})
}

func (s *limitScene) stored(name string) *trigger.Subscription {
	s.t.Helper()
	sub, err := s.api.Store.Subscriptions().Get(s.t.Context(), "acme", name)
	require.NoError(s.t, err)
	return sub
}

func TestMemberLimits_OnlyAnAdminSetsThem(t *testing.T) {
	t.Parallel()
	s := newLimitScene(t)
	s.api.MemberLimits = trigger.MemberLimits{Triggers: "50", Bots: "10"}
	s.putTenant(s.admin, `{"name":"Acme","launches_per_day":7}`)
	s.limit(`{"bots":"unlimited","runs_per_month":0}`)
	own := trigger.MemberLimits{Bots: trigger.Unlimited, RunsPerMonth: "0"}
	got := s.tenant()
	assert.Equal(t, own, got.MemberLimits)
	assert.Equal(t, trigger.MemberLimits{Triggers: "50", Bots: trigger.Unlimited, RunsPerMonth: "0"}, got.EffectiveMemberLimits)
	assert.Equal(t, "Acme", got.Name)
	assert.Equal(t, 7, got.PerDay)

	assert.Contains(t, s.putTenant(s.admin, `{"name":"Renamed"}`).Body, `"member_limits":{"bots":"unlimited","runs_per_month":0}`)
	for _, token := range []string{s.editor, s.member} {
		assert.GreaterOrEqual(t, s.putTenant(token, `{"member_limits":{}}`).Status, http.StatusForbidden)
	}
	for _, value := range []string{`-1`, `"lots"`, `1.5`, `"5"`, `""`, `true`, `[1]`, `1000000001`} {
		refused := s.putTenant(s.admin, `{"member_limits":{"runs_per_month":`+value+`}}`)
		assert.Contains(t, refused.Body, `"field":"body.member_limits.runs_per_month"`, value)
		assert.Contains(t, refused.Body, "or unlimited", value)
	}
	assert.Equal(t, 7, s.tenant().PerDay, "an omitted field keeps its value")
	s.putTenant(s.admin, `{"launches_per_day":0}`)
	assert.Zero(t, s.tenant().PerDay)
	assert.Equal(t, "Renamed", s.tenant().Name)
	assert.Equal(t, own, s.tenant().MemberLimits)

	s.limit(`{"triggers":1}`)
	assert.Equal(t, trigger.MemberLimits{Triggers: "1"}, s.tenant().MemberLimits)
	s.limit(`{}`)
	assert.Equal(t, s.api.MemberLimits, s.tenant().EffectiveMemberLimits)
}

func TestMemberLimits_InAFile(t *testing.T) {
	t.Parallel()
	s := newLimitScene(t)
	file := func(fields string) string { return "tenants:\n  - {id: acme, " + fields + "}\n" }
	const limits = "member_limits: {triggers: unlimited, runs_per_month: 10000000}"
	s.putTenant(s.admin, `{"name":"Acme","launches_per_day":7}`)
	result := body[apply.Result](t, s.applyAsAdmin(file(limits)), http.StatusOK)
	assert.Equal(t, []string{"member_limits.triggers: default → unlimited", "member_limits.runs_per_month: default → 10000000"}, result.Changes[0].Details)
	assert.Equal(t, "Acme", s.tenant().Name)
	assert.Equal(t, 7, s.tenant().PerDay)

	for _, fields := range []string{"member_limits: {}", "member_limits: {runs_per_month: 10000001, triggers: unlimited}"} {
		assert.Contains(t, s.applyFile(file(fields)).Body, "only an admin", fields)
	}
	for _, value := range []string{"-1", "lots", "1.5", "[]"} {
		refused := s.applyAsAdmin(file("member_limits: {runs_per_month: " + value + "}")).Body
		assert.Contains(t, refused, "member_limits.runs_per_month", value)
		assert.Contains(t, refused, "or unlimited", value)
	}
	s.ok("POST subscriptions", onNewCards("five", `"bot":"own","max_per_card":5`))
	exported := body[apply.Exported](t, s.as(s.editor, "GET export", ""), http.StatusOK)
	assert.Contains(t, exported.File, "runs_per_month: 10000000")
	for _, text := range []string{file(limits), file("boards: []"), exported.File} {
		for _, c := range body[apply.Result](t, s.applyFile(text), http.StatusOK).Changes {
			assert.Equal(t, apply.Unchanged, c.Action, "%s: %v", c.Name, c.Details)
		}
	}
	body[apply.Result](t, s.applyAsAdmin(file("name: Renamed")), http.StatusOK)
	assert.Equal(t, trigger.MemberLimits{Triggers: trigger.Unlimited, RunsPerMonth: "10000000"}, s.tenant().MemberLimits)
	body[apply.Result](t, s.applyAsAdmin(file("member_limits: {}")), http.StatusOK)
	assert.Zero(t, s.tenant().MemberLimits)
}

func TestMemberLimits_CountTriggersAndBots(t *testing.T) {
	t.Parallel()
	s := newLimitScene(t)
	s.api.MemberLimits.Bots = "1"
	s.limit(`{"triggers":3}`)
	s.byEditor("POST subscriptions", onNewCards("operators", `"bot":"closed"`))
	var saves sync.WaitGroup
	for i := range 8 {
		saves.Go(func() {
			s.as(s.member, "POST subscriptions", onNewCards(fmt.Sprint("t", i), `"bot":"own"`))
		})
	}
	saves.Wait()
	refused := s.try("POST subscriptions", onNewCards("more", `"bot":"own"`))
	assert.Equal(t, http.StatusConflict, refused.Status)
	assert.Contains(t, refused.Body, "your limit is 3 triggers, and you have 3: delete 1 first")
	second := `{"name":"second","url":"` + s.customer.URL + `"}`
	assert.Contains(t, s.try("POST bots", second).Body, "your limit is 1 webhook,")
	s.byEditor("POST subscriptions", onNewCards("more", `"bot":"closed"`))

	s.limit(`{"triggers":0,"bots":"unlimited"}`)
	s.ok("POST bots", second)
	assert.Contains(t, s.try("POST subscriptions", onNewCards("none", `"bot":"own"`)).Body, "allows no triggers")
}

func TestMembersHaveTheirOwnRoom(t *testing.T) {
	t.Parallel()
	s := newLimitScene(t)
	operators := len(body[Page[Bot]](t, s.as(s.editor, "GET bots", ""), http.StatusOK).Items) - 1
	for i := 1; i < config.Bots.Max; i++ {
		s.ok("POST bots", fmt.Sprintf(`{"name":"m-%d","url":%q}`, i, s.customer.URL))
	}
	assert.Contains(t, s.try("POST bots", `{"name":"m-0","url":"`+s.customer.URL+`"}`).Body, "at most 100 webhooks")
	long := `card.title == '` + strings.Repeat("a", 3900) + `'`
	var last answer
	for i := 0; last.Status < http.StatusBadRequest; i++ {
		last = s.try("POST subscriptions", onNewCards(fmt.Sprint("m-", i), `"bot":"own","when":"`+long+`"`))
	}
	assert.Contains(t, last.Body, "the expressions of all triggers")

	bot := func(name string) string { return "  - {name: " + name + ", kind: pull}\n" }
	var bots strings.Builder
	for i := range config.Bots.Max - operators {
		bots.WriteString(bot(fmt.Sprint("b", i)))
	}
	file := "triggers:\n  - {name: mine, bot: closed, on: {kinds: [card.created]}, when: \"" + long + "\"}\nbots:\n" + bots.String()
	body[apply.Result](t, s.applyFile(file), http.StatusOK)
	assert.Contains(t, s.applyFile(file+bot("m-1")).Body, "at most 100 bots", "a bot that is taken over needs room")
	exported := body[apply.Exported](t, s.as(s.editor, "GET export", ""), http.StatusOK)
	body[apply.Result](t, s.applyFile(exported.File), http.StatusOK)
}

func TestMemberLimits_RestrictWhatIsSaved(t *testing.T) {
	t.Parallel()
	s := newLimitScene(t)
	sweep := func(name, schedule, more string) string {
		return fmt.Sprintf(`{"name":%q,"on":{"board":"work","schedule":%q},"do":{"comment":"Hello"}%s}`, name, schedule, more)
	}
	const unguarded = `,"max_per_minute":0,"max_per_card":0`
	s.byEditor("POST subscriptions", sweep("old", "* 3 1 1 *", unguarded))
	old := s.stored("old") // as an earlier release has stored it
	old.ByMember = true
	old.Revision++
	require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), old))

	for text, field := range map[string]string{
		onNewCards("a", `"bot":"own","max_per_minute":0`):   "max_per_minute",
		onNewCards("a", `"bot":"own","max_per_minute":101`): "max_per_minute",
		onNewCards("a", `"bot":"shared","max_per_card":0`):  "max_per_card",
		onNewCards("a", `"bot":"own","max_per_card":101`):   "max_per_card",
		sweep("a", "* * * * *", ""):                         "on.schedule",
		sweep("a", "0,59 9 29 2 *", ""):                     "on.schedule",
	} {
		for _, request := range []string{"POST subscriptions", "POST subscriptions/dry-run"} {
			assert.Contains(t, s.try(request, text).Body, `"field":"body.`+field+`"`, text)
		}
	}
	s.byEditor("POST subscriptions", sweep("operators", "* 3 1 1 *", unguarded))
	s.ok("POST subscriptions", `{"name":"plain","on":{"schedule":"* 3 1 1 *"},"bot":"own"}`)
	s.ok("POST subscriptions", sweep("hourly", "@hourly", `,"max_per_minute":100`))
	assert.Equal(t, 100, s.stored("hourly").PerCard(nil))
	s.ok("POST subscriptions", onNewCards("five", `"bot":"own","max_per_card":5`))
	assert.Equal(t, new(5), s.stored("five").MaxPerCard)

	s.ok("POST subscriptions/old/disable", "")
	s.ok("POST subscriptions/old/enable", "")
	renamed := sweep("old", "* 3 1 1 *", unguarded+`,"title":"Old"`)
	s.ok("POST subscriptions/dry-run", renamed)
	s.ok("PUT subscriptions/old", renamed)
	assert.Contains(t, s.try("PUT subscriptions/old", sweep("old", "* * * * *", unguarded)).Body, `"field":"body.on.schedule"`)
}

func TestMemberLimits_ActionsLeaveRoomOnAKeyedCard(t *testing.T) {
	t.Parallel()
	s := newLimitScene(t)
	list := func(prefix string, n int) string {
		return strings.Join(numbered(prefix, n), ",")
	}
	s.byEditor("POST card-changes", `{"key":"T-1","version":1,"actor":"u1","create":{"board":"work","column":"todo","title":"Keyed"}}`)
	s.byEditor("POST card-changes", `{"key":"T-1","version":2,"actor":"u1","add_labels":[`+list("l", 79)+`],"assign":[`+list("u", 80)+`]}`)
	s.ok("POST subscriptions", `{"name":"fill","on":{"board":"work","to":"done"},"do":{"remove_labels":["l0"],"add_labels":["l1","a","b","c"],"assign":["ada"]}}`)
	const skipped = "the label c, the assignee ada, for which the card has no room"
	assert.Contains(t, s.byEditor("POST cards/key:T-1/preview", `{"column":"done"}`), skipped)

	s.byEditor("POST card-changes", `{"key":"T-1","version":3,"actor":"u1","move":"done"}`)
	assert.Contains(t, s.ok("GET "+s.await("fill", trigger.StateDone), ""), `"excess_people":["ada"],"excess_labels":["c"]`)
	card := body[tracker.Snapshot](t, s.try("GET cards/key:T-1", ""), http.StatusOK)
	assert.Len(t, card.Labels, 80)
	assert.Subset(t, card.Labels, []string{"l1", "a", "b"})
	assert.Len(t, card.Assignees, 80)
	s.byEditor("POST card-changes", `{"key":"T-1","version":4,"actor":"u1","add_labels":[`+list("own", 20)+`]}`)
}

// numbered returns n JSON strings.
func numbered(prefix string, n int) (out []string) {
	for i := range n {
		out = append(out, fmt.Sprintf(`"%s%d"`, prefix, i))
	}
	return out
}

func TestMemberLimits_ABotsExpressionsHaveTheSmallerBudget(t *testing.T) {
	t.Parallel()
	s := newLimitScene(t)
	s.ok("PUT bots/own", `{"name":"own","url":"`+s.customer.URL+`","body":{"n":"${size(card.labels.filter(l, size(card.body) > 0))}"}}`)
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own"`))
	s.ok("POST cards", `{"board":"work","column":"todo","title":"Large","body":"`+strings.Repeat("a", 60_000)+`","labels":[`+strings.Join(numbered("l", 100), ",")+`]}`)
	assert.Contains(t, s.ok("GET "+s.await("mine", trigger.StateFailed), ""), "does too much work")
}
