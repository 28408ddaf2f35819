package web

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestMoveSaysThatItsLaunchFailed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.Launch = func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			return trigger.Launched{}, &trigger.LaunchError{Message: "no such channel", Permanent: true, Definite: true}
		}
		s.work(t)
		s.run(t)
		card := s.newCard(t, "backlog", "Fix the door", "ship-it")
		got := s.as(t, trigger.RoleEditor).script(t, "/w/acme/cards/"+card.Name()+"/move", "column", "ready")
		require.Contains(t, got.Body, `"text":"implementer failed."`)
		require.Contains(t, got.Body, "Open run")
	})
}
