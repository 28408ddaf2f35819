//go:build soak

package postgresdjango

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/postgresguide"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

// python is Debian's Python, which has Debian's Django.
const python = "/usr/bin/python3"

func TestMain(m *testing.M) {
	defer chaos.Build()()
	m.Run()
}

// Both the application and triggerd connect through PgBouncer.
func TestSoakDjangoFollowsTheGuide(t *testing.T) {
	db := testpg.New(t)
	a := postgresguide.New(t, db, db.StartPgBouncer(t).URL)
	a.Env = append(a.Env, "DJANGO_SETTINGS_MODULE=settings")
	require.NoError(t, os.Rename(filepath.Join(a.Dir, "automation.py"), filepath.Join(a.Dir, "kanban/automation.py")))
	a.Run(python, "-m", "django", "makemigrations", "kanban")
	a.Write("kanban/migrations/0002_triggerd.py", a.Read("0002_triggerd.py"))
	a.Run(python, "-m", "django", "migrate")
	a.Owner.Do("select triggerd.grant_reader($1)", testpg.Reader)
	a.Serve("/triggerd", python, "-m", "django", "runserver", "--noreload", a.Address)
	newTeam := func(cards string) (team testpg.Team) {
		require.NoError(t, json.Unmarshal([]byte(a.Run(python, "seed.py", cards)), &team))
		a.CheckLink(team)
		return team
	}

	team := newTeam("8")
	a.Save(team,
		fmt.Sprintf(`{"name": "check", "on": {"board": %q, "to": %q}, "do": {"move": %q, "add_labels": ["Checked"], "remove_labels": ["Fresh"],
			"assign": ["Bo"], "due": "2031-01-02", "comment": "Checked."}}`, team.Board, team.Review, team.Done),
		`{"name": "greet", "on": {"kinds": ["card.created"]}, "do": {"comment": "Welcome."}}`,
	)
	a.Run(python, "story.py", team.ID)

	other := newTeam("2")
	a.CheckHandler(other, func(card string) {
		status, page := a.Request(other.People[0], http.MethodPost, "/tasks/"+card, url.Values{"list": {other.Review}})
		require.Equal(t, http.StatusOK, status, page)
	})
	a.CheckBanner(other)
	require.Equal(t, []string{"unwatched_table public.person"}, testpg.Values[string](a.Owner, "select code || ' ' || subject from triggerd.advice()"))
}
