package outbound_test

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// runner runs a pull bot until stop is called, or the test ends.
func (w *world) runner(p botkit.Puller, work botkit.Work) (stop func()) {
	p.Server = w.URL
	p.Token = w.admin
	p.Tenant = tenantID
	p.Instance = "laptop"
	ctx, cancel := context.WithCancel(w.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		assert.NoError(w.t, p.Run(ctx, work))
	}()
	stop = func() {
		cancel()
		<-done
	}
	w.t.Cleanup(stop)
	return stop
}

func TestW20_WhatEndsTheWaitForARedBase(t *testing.T) {
	w := newWorld(t, true)
	w.trigger("start", onLabel+`,"bot":"remote"`)
	w.trigger("fix", `"on":{"board":"work","command":"fix"},"bot":"remote"`)
	var runs atomic.Int64
	stop := w.runner(botkit.Puller{Bot: "remote"}, func(context.Context, *botkit.Run) error {
		runs.Add(1)
		return &botkit.DeferredError{RedBase: "abc123", Text: "the check fails on main too"}
	})
	await := func(checked int64, waiting int) {
		t.Helper()
		w.await(func() bool { return runs.Load() == checked && len(w.rows((*trigger.Effect).AwaitsBase)) == waiting })
	}
	issue := w.repo.Open(t, writer, "A bug")
	issue.Label(t, writer, "agent")
	await(1, 1)
	launch := w.launch(trigger.StatePending)
	w.age(&launch)
	require.Regexp(t, "fails on main too(?s:.*)To check again now", w.says(issue, "is waiting: it continues when the base branch is fixed"))

	issue.Comment(t, writer, "/triggerd retry")
	w.says(issue, wording.Rechecks)
	await(2, 1)
	issue.Comment(t, writer, "/fix try again")
	await(4, 2)

	stop()
	moved := func() []trigger.BaseWait { return []trigger.BaseWait{{CardID: launch.CardID, RedBase: "abc123"}} }
	w.runner(botkit.Puller{Bot: "remote", Resume: moved}, func(context.Context, *botkit.Run) error { return nil })
	w.await(func() bool {
		return len(w.rows(func(row *trigger.Effect) bool { return row.Outcome == trigger.OutcomeSucceeded })) == 2
	})
}

func TestW28_ARerunIsToldThatItExceedsTheBudget(t *testing.T) {
	w := newWorld(t, true)
	w.post("bots", `{"name":"costly","kind":"pull","daily_budget":{"cost":2}}`)
	w.trigger("start", onLabel+`,"bot":"costly"`)
	w.runner(botkit.Puller{Bot: "costly"}, func(_ context.Context, run *botkit.Run) error {
		run.SetUsage(trigger.RunUsage{Cost: new(1.0)})
		return errors.New("no luck")
	})
	issue := w.repo.Open(t, writer, "A bug")
	issue.Label(t, writer, "agent")
	rerun := func() string {
		path := "/v1/tenants/acme/effects/" + url.PathEscape(w.launch(trigger.StateFailed).ID) + "/rerun"
		return w.Send(t, w.admin, http.MethodPost, path, "", "{}").Body
	}
	require.NotContains(t, rerun(), "exceeds_budget")
	require.Contains(t, rerun(), `"exceeds_budget":true`)
	w.launch(trigger.StateFailed)
	issue.Comment(t, writer, "/triggerd retry")
	w.says(issue, wording.Restarted+" "+wording.ExceedsBudget)
}
