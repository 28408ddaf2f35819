package scenarios_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestConditionsSeeAPollsCloseInOrder(t *testing.T) {
	t.Parallel()
	policyStories{"a label, and then the close": func(t *testing.T, w *policyWorld) {
		enginetest.Offer(t, w.Store, enginetest.Tenant, "bot")
		comment := trigger.CardAction{Comment: "Hello"}
		open := trigger.Conditions{Columns: []string{"todo"}, LabelsAll: []string{"duplicate"}}
		w.rule("agent", trigger.SubscriptionSpec{If: open})
		w.rule("reply", doOn(tracker.KindLabeled, open, comment))
		w.rule("unresolved", doOn(tracker.KindMoved, trigger.Conditions{LabelsNone: open.LabelsAll}, comment))
		w.change(maintainer, provider.Labeled, "duplicate")
		w.change(maintainer, provider.Closed, "")
		w.poll("c1", w.card())
		w.ends("agent no_longer_matches", "reply applied")
	}}.play(t)
}
