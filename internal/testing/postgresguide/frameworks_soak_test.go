//go:build soak

package postgresguide_test

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/postgresguide"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestMain(m *testing.M) {
	defer chaos.Build()()
	m.Run()
}

// Each application has the guide's handler and actor, a function write, and a route that moves a task.
func TestSoakTheGuidesHandlersWork(t *testing.T) {
	t.Parallel()
	for name, serve := range map[string]func(a *postgresguide.App){
		"Rails": func(a *postgresguide.App) { a.Serve("/triggerd", "/usr/bin/ruby", "rails.rb", a.Address) },
		"Laravel": func(a *postgresguide.App) {
			a.Write("triggerd.php", "<?php\n"+a.Read("triggerd.php"))
			a.Serve("/api/triggerd", "php", "-S", a.Address, "laravel.php")
		},
		"Prisma": func(a *postgresguide.App) {
			a.Write("triggerd.js", `import { db, write } from "./models.js";`+"\n"+a.Read("triggerd.js"))
			a.Run("npm", "ci", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline")
			a.Serve("/triggerd", "node", "prisma.js", a.Address)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := testpg.New(t)
			a := postgresguide.New(t, db, db.URL)
			a.Owner.Do(testpg.TablesSQL)
			for _, name := range []string{"migration", "define", "watch", "offer", "grant"} {
				a.Owner.Do(a.Read(name + ".sql"))
			}
			team := testpg.NewTeam(a.Owner, 2)
			ann := team.People[0]
			serve(a)
			a.SignIn(team, ann, testpg.Value[string](a.Owner, "select triggerd.link($1, $2)", team.ID, ann))
			a.CheckHandler(team, func(card string) {
				// The second transaction of a request needs its actor too.
				status, page := a.Request(ann, http.MethodPost, "/moves", url.Values{"task": {card}, "lists": {team.Full + "," + team.Review}})
				require.Equal(t, http.StatusOK, status, page)
			})
		})
	}
}
