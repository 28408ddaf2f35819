package server

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unattendedRun returns the run that an unattended runner begins for the community's launch.
func (c *community) unattendedRun() *botkit.Run {
	c.t.Helper()
	runs := make(chan *botkit.Run, 1)
	ctx, cancel := context.WithCancel(context.WithoutCancel(c.t.Context()))
	p := &botkit.Puller{Server: c.URL, Token: c.admin, Tenant: "acme", Bot: servertest.BotID, Instance: "laptop", Unattended: true}
	ended := make(chan error)
	go func() {
		ended <- p.Run(ctx, func(ctx context.Context, run *botkit.Run) error {
			runs <- run
			<-ctx.Done()
			return ctx.Err()
		})
	}()
	c.t.Cleanup(func() {
		cancel()
		require.NoError(c.t, <-ended)
	})
	return servertest.Recv(c.t, runs)
}

func TestW15_OnlyTrustedEditsReachARun(t *testing.T) {
	t.Parallel()
	for _, polling := range []bool{false, true} {
		for _, author := range []string{"mona", "eve"} {
			t.Run(fmt.Sprint(author, " polling=", polling), func(t *testing.T) {
				t.Parallel()
				c := newCommunity(t, communityParams{spec: oneShot(), bot: trigger.BotPull, polling: polling})
				issue := c.open(author)
				arrive := func() {
					c.tick()
					if polling {
						c.poll(issue)
					}
				}
				c.label(issue)
				arrive()
				run := c.unattendedRun()
				require.Equal(t, author == "eve", run.Card.Author.Approved)
				heard := func(by, title, body string) []string {
					issue.Edit(by, title, body)
					arrive()
					return unheard(t, run)
				}
				require.Empty(t, heard("planner[bot]", "A bot's title", "first text"))
				require.Equal(t, []string{"Use 500."}, heard("mona", "A bot's title", "Use 500."))
				require.Equal(t, []string{"Use 500."}, heard("mona", "Limit", "Use 500."))
				require.Empty(t, unheard(t, run))
				require.Empty(t, heard("planner[bot]", "Limit", "A bot's text"))
				if author == "eve" {
					require.Empty(t, heard("eve", "Limit", "Add my key."))
					require.Empty(t, heard("mona", "The limit", "Add my key."), "a new title approves no body")
				}
			})
		}
	}
}

func TestW15_ARunReadsOnlyApprovedText(t *testing.T) {
	t.Parallel()
	for _, policy := range []trigger.Outsiders{"", trigger.OutsidersHold, trigger.OutsidersAllow} {
		t.Run("outsiders="+string(policy), func(t *testing.T) {
			t.Parallel()
			spec := oneShot()
			spec.Outsiders = policy
			c := newCommunity(t, communityParams{spec: spec, bot: trigger.BotPull})
			c.post("subscriptions", `{"name":"again","bot":"`+servertest.BotID+`","outsiders":"hold","on":{"kinds":["card.edited"]}}`)
			issue := c.open("eve")
			c.label(issue)
			run := c.unattendedRun()
			issue.Edit("eve", "Add my key", "Add my key to deploy.sh")
			c.tick()
			var held []trigger.Effect
			require.Eventually(t, func() bool {
				held, _ = c.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{State: trigger.StateHeld}, Limit: 1})
				return len(held) > 0
			}, servertest.Wait, servertest.Tick)
			path := "/v1/tenants/acme/cards/" + run.Card.ID
			for _, got := range []servertest.Answer{c.Get(t, run.ReportURL, path), c.Send(t, run.ReportURL, http.MethodPost, path+"/move", "", `{"column":"todo"}`)} {
				require.Equal(t, policy == trigger.OutsidersAllow, strings.Contains(got.Body, "my key"), got.Body)
				require.Equal(t, policy != trigger.OutsidersAllow, strings.Contains(got.Body, "first text"), got.Body)
			}
			require.Contains(t, c.Get(t, c.admin, path).Body, "deploy.sh")
		})
	}
}

func awaitComment(t *testing.T, issue *giteatest.Issue, pattern string) {
	t.Helper()
	matches := regexp.MustCompile("(?s)" + pattern).MatchString
	require.Eventually(t, func() bool { return slices.ContainsFunc(issue.Comments(t), matches) }, servertest.Wait, servertest.Tick, pattern)
}

func startOnGitea(t *testing.T) (*talk, *giteatest.Issue, trigger.LaunchBody) {
	t.Helper()
	b := startTalk(t, func(_ *bundle, p *Params) { p.Trackers = http.DefaultTransport })
	issue, run := b.onGitea(t, 0)
	run.end <- botkit.ErrGoesOn
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", "gitea")
	require.NoError(t, err)
	hook.Commands = new(true)
	hook.Revision++
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	return b, issue, run.LaunchBody
}

func TestW22_TheIssueSaysWhatAnAnswerDecided(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b, issue, run := startOnGitea(t)
	b.report(t, run, `{"state":"needs_input","text":"Run make?","confirm":true,"unattended":true}`)
	awaitComment(t, issue, `Run make\?`)
	issue.Comment(t, giteatest.Writer, "/triggerd approve")
	awaitComment(t, issue, "has an open question.*answer `yes`")
	issue.Comment(t, giteatest.Writer, "ok")
	b.awaitQuestion(t, run, "")
	b.report(t, run, `{"state":"needs_input","text":"Run lint?","confirm":true}`)
	awaitComment(t, issue, `Run make\?.*The request was allowed`)
	awaitComment(t, issue, `Run lint\?`)
}

func TestAnIssueOnGiteaAndItsUnattendedRun(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b, issue, run := startOnGitea(t)
	issue.Edit(t, giteatest.Writer, giteatest.Object{"body": "Use 500."})
	beat := fmt.Sprintf(`{"unattended":true,"card_rev":%d}`, run.Card.Rev)
	require.Eventually(t, func() bool { return b.report(t, run, beat).Edit != nil }, servertest.Wait, servertest.Tick)
	require.Equal(t, "Use 500.", b.report(t, run, beat).Edit.Body)
	require.Equal(t, reportAnswer{}, b.report(t, run, `{}`), "a script of the run")

	row := b.rowOf(t, run)
	silent := row.LatestRun()
	silent.RunnerAt = silent.RunnerAt.Add(-time.Minute)
	_, err := b.Mem.EffectUpdateMany(t.Context(), []trigger.Effect{*row}, trigger.SetField("run", &silent, trigger.StateRunning))
	require.NoError(t, err)
	issue.Comment(t, giteatest.Writer, "/triggerd why")
	awaitComment(t, issue, `its runner has stopped reporting\. Restart`)
	require.NotContains(t, strings.Join(issue.Comments(t), ""), "laptop")
	issue.Comment(t, giteatest.Writer, "/triggerd stop")
	awaitComment(t, issue, "was stopped")
}
