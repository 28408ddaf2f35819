//go:build unix

package publish_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestRepository_GitLFS(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "echo '*.png filter=lfs diff=lfs merge=lfs -text' > .gitattributes")
	clone := s.repo.Clone(t)
	s.write("git-lfs", "#!/bin/sh\nexit 127\n")
	r := s.runner(clone, "PATH="+s.dir+":"+os.Getenv("PATH"), "--pull-request")
	require.Contains(t, r.printed(), "git-lfs is not installed")
	run := s.round(failed, "echo pixels > logo.png; ln -s logo.png icon.png; git config --file .lfsconfig lfs.url "+s.forge.URL+"/elsewhere")
	require.Regexp(t, "logo.png: that needs Git LFS.*Install git-lfs", run.Text)
	r.stop()

	s.runner(clone, "MODEL_API_KEY=hunter2hunter2", "--pull-request")
	s.forge.Intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.Contains(r.URL.Path, "/info/lfs/") {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		next.ServeHTTP(w, r)
	})
	require.Contains(t, s.require(failed, s.retry()).Text, "could not be uploaded")
	require.Empty(t, s.repo.Branches(t))
	s.forge.Intercept(nil)
	branch := s.require(succeeded, s.retry()).Work.Branch
	require.Len(t, s.read("runs"), 1)
	require.Contains(t, s.show(branch, "logo.png"), "oid sha256:")
	require.Equal(t, "pixels", forgetest.Shell(t, s.repo.Clone(t), `git show "origin/$1:logo.png" | git lfs smudge`, branch))
	require.Empty(t, forgetest.Shell(t, clone, "git status --porcelain --ignored"))

	require.Contains(t, s.round(failed, `echo "$MODEL_API_KEY" > logo.png`).Text, "a secret in logo.png")
}

func TestRepository_Submodules(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	library := s.forge.Repo(t, "octo/library")
	s.repo.Push(t, "main", "git submodule -q add "+library.URL+" vendor/library")
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, "git submodule -q update --init")
	s.runner(clone, "--pull-request", "--setup", "git submodule update --init", "--check", "touch vendor/library/out.o")
	bumpBase := func(version string) {
		library.Push(t, "main", "echo "+version+" > version")
		s.repo.Push(t, "main", "git submodule -q update --init --remote")
	}

	bumpBase("2")
	clean := s.round(succeeded, `test -z "$(git status --porcelain)"; cp vendor/library/version a`).Work
	require.Equal(t, "2", s.show(clean.Branch, "a"))
	bumpBase("3")
	s.automatic(s.repo.Pulls()[0])
	s.round(succeeded, "cp vendor/library/version a")
	require.Equal(t, "3", s.show(clean.Branch, "a"))
	require.Equal(t, []string{"a"}, s.files(clean.Branch))

	s.conflict.Store(nil)
	library.Push(t, "main", "echo 4 > version")
	require.Equal(t, []string{unfollowed}, s.round(succeeded, "git submodule -q update --remote").Work.Notes)
	require.Equal(t, library.Git(t, "rev-parse", "main"), s.repo.Git(t, "rev-parse", clean.Branch+":vendor/library"))

	s.newCard("An edit inside")
	const trap = `; echo '* filter=x' > .gitattributes; git config filter.x.clean "echo > $SITE/ran"; git config core.fsmonitor "echo > $SITE/ran"`
	var edited string
	for _, script := range []string{"echo 5 > version", commit + trap + "; echo 6 > version"} {
		run := s.round(succeeded, "echo x >> b; cd vendor/library; "+script)
		require.Contains(t, run.Text, "Warning: The changes inside the submodule vendor/library are not published")
		require.Equal(t, []string{"b"}, s.files(run.Work.Branch))
		edited = run.Work.Dir
	}

	s.cli("cards", "move", "work-2", "work-1", "--to", "done")
	s.newCard("A commit that nobody can fetch")
	require.Contains(t, s.round(failed, "cd vendor/library; echo 7 > version; "+commit+"; cd ../..; "+commit).Text, "at a commit that its remote lacks")
	s.await("the removal", func() bool {
		left, _ := filepath.Glob(clean.Dir + "*")
		return len(left) == 0
	})
	require.FileExists(t, filepath.Join(edited, "vendor/library/version"))
	require.Empty(t, s.read("ran"))
	require.Empty(t, forgetest.Shell(t, clone, "git status --porcelain"))
}

func TestRepository_AsPeopleHaveIt(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, "git remote rename origin gitea; mkdir -p packages/api")
	r := s.runner(filepath.Join(clone, "packages/api"), "--pull-request")
	require.Contains(t, r.printed(), "at the root of each worktree, not in packages/api")
	s.round(succeeded, "echo x > a")

	s.repo.Push(t, "trunk", "echo x > of-trunk")
	s.repo.Git(t, "symbolic-ref", "HEAD", "refs/heads/trunk")
	s.round(succeeded, `test "$LAUNCH_BASE" = "$(git rev-parse gitea/main)"`)
	s.newCard("After the change of the default branch")
	s.round(succeeded, "cp of-trunk b")
	require.Equal(t, "trunk", s.repo.Pulls()[1].Base)
}

func TestRepository_AnIssueSaysThatItGotNoPullRequest(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Other)
	s.isIssue("octo/hello", 12)
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, `git remote set-url origin "$1"`, s.repo.Dir)
	s.runner(clone, "--pull-request")
	require.Regexp(t, "^Warning: The branch triggerd/coder/.* No pull request was opened.*--forge-url", s.round(succeeded, "echo x > a; "+says("Done")).Text)
}

func TestRepository_ASubmoduleOfTheSetupRevertsNothing(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	library := s.forge.Repo(t, "octo/library")
	s.repo.Push(t, "main", "git submodule -q add "+library.URL+" library")
	r := s.runner(s.repo.Clone(t), "--pull-request", "--setup", "git submodule update --init")
	require.Contains(t, r.printed(), "this clone lacks it")
	branch := s.round(succeeded, "cp library/README.md a").Work.Branch
	library.Push(t, "main", "echo 2 > version")
	s.repo.Push(t, "main", "git submodule -q update --init --remote")
	s.automatic(s.repo.Pulls()[0])
	s.round(succeeded, "echo x > b")
	require.Equal(t, []string{"a", "b"}, s.files(branch))
}

func TestRepository_WhatScriptsDo(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.rejectBadFiles()
	s.repo.Push(t, "main", "echo .env >> .gitignore; mkdir d; echo x > d/a")
	clone := s.repo.Clone(t)
	forgetest.Shell(t, clone, `git remote set-url origin "$1"`, strings.Replace(s.repo.URL, "://", "://mona:"+forgetest.Token+"@", 1))
	s.runner(clone, "--pull-request", "--check", "true", "--setup", "echo API_KEY=swordfish42 | tee .env")
	require.Contains(t, s.round(failed, "cp .env copy; cat copy").Text, "a secret in copy (API_KEY)")
	log := s.cli("runs", "logs", s.latest().ID)
	require.Contains(t, log, "\nAPI_KEY=***")
	require.NotContains(t, log, "swordfish")

	work := s.round(failed, "rm copy; mv d e; ln -s e d; echo y > bad").Work
	forgetest.Shell(t, work.Dir, "rm bad")
	s.require(succeeded, s.retry())
	require.Equal(t, "e", s.show(work.Branch, "d"))

	require.Contains(t, s.round(succeeded, "echo x > b; "+commit+"; git push -q origin HEAD").Text, "the check has not run")
	const nested = "Warning: app is a git repository of its own"
	require.Contains(t, s.round(succeeded, "git init -q app; cd app; echo x > a; "+commit+"; cd ..; "+commit).Text, nested)
	require.Contains(t, s.repo.Pulls()[0].Body, nested)
}

func TestRepository_TheSecretsOfTheSetupStayMasked(t *testing.T) {
	t.Parallel()
	s := newSite(t, forgetest.Gitea)
	s.repo.Push(t, "main", "echo .env >> .gitignore")
	s.runner(s.repo.Clone(t), "--pull-request", "--setup", `echo API_KEY=swordfish42 > .env; echo "rejected: $(cut -d= -f2 .env)"; test -f "$SITE/repaired"`)
	require.NotContains(t, s.failure("true"), "swordfish")
	require.Contains(t, s.cli("runs", "logs", s.latest().ID), "rejected: ***")

	s.write("repaired", "")
	s.start("ship", `key=$(cut -d= -f2 .env); triggerd runs ask "Is $key valid?"`)
	require.Contains(t, s.question(), "Is *** valid?")
}
