package outbound_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestACommandFindsAHeldLaunchBehindNewerRows(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, false)
	w.trigger("triage", `"on":{"board":"work","kinds":["card.created"]},"bot":"agent","outsiders":"hold"`)
	issue := w.repo.Open(t, giteatest.Outsider, "A bug")
	w.says(issue, "`/triggerd approve`")
	held := w.launch(trigger.StateHeld)
	enginetest.Bury(t, w.Mem, &held)

	w.nextSecond()
	issue.Comment(t, writer, "/triggerd approve")
	w.says(issue, "**agent** was released")
}
