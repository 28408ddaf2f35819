//go:build unix

package publish_test

import (
	"crypto/rand"
	"encoding/pem"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestW22_AKeyIsASecretAndAWordIsNone(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	newKey := func() string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte(rand.Text() + rand.Text() + rand.Text())}))
	}
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "echo .env > .gitignore; echo fixture-42 | base64 > fixture")
	s.write("env", "source ./other\nSIGNING_KEY=\""+newKey()+"\"\nTEST_TOKEN=fixture-42\n")
	key := newKey()
	s.runner(s.repo.Clone(t), "FIREBASE_PRIVATE_KEY="+strings.ReplaceAll(key, "\n", `\n`), "PGPASSWORD=postgres", "--pull-request", "--setup", `cp "$SITE/env" .env`)

	run := s.round(failed, `printf %s "$FIREBASE_PRIVATE_KEY" > a; printf %b "$FIREBASE_PRIVATE_KEY" | sed -n 2p | tee b; base64 < .env > c`)
	require.Contains(t, run.Text, "a secret in a (FIREBASE_PRIVATE_KEY), b (FIREBASE_PRIVATE_KEY), c (SIGNING_KEY)")
	require.NotContains(t, s.cli("runs", "logs", s.latest().ID), strings.Split(key, "\n")[1])
	require.Empty(t, s.repo.Branches(t))

	const subject = "fix: UTF-8 names in postgres"
	run = s.round(succeeded, "rm b c; echo postgres | tee a >> fixture; "+says("Moved to postgres")+describes(`{"title": "`+subject+`"}`))
	require.Contains(t, run.Text, "Moved to postgres")
	require.Equal(t, []string{subject}, s.subjects(run.Work.Branch))
	require.Equal(t, subject, s.repo.Pulls()[0].Title)
}

func TestW22_AFailedSetupsErrorHasNoSecretOfItsFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.write("env", "SHOP_KEY=lantern42\n")
	r := s.runner(s.repo.Clone(t), "--pull-request", "--setup", `cp "$SITE/env" .env; . ./.env; echo "rejected $SHOP_KEY"; false`)
	run := s.round(failed, "true")
	require.Equal(t, "prepare the worktree: --setup failed: exit status 1", run.FullText())
	require.Contains(t, s.logs(), "rejected ***")
	s.await("the runner's message", func() bool { return strings.Contains(r.printed(), "--setup failed") })
	require.NotContains(t, r.printed(), "lantern42")
}
