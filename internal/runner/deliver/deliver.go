// Package deliver puts the right code into a card's worktree before a run, and publishes the run's work after it.
//
// The card's branch on the remote is the truth, and a round adds only its own work to it. At each step it observes
// the refs, the pull request and how the last run ended (observe.go), decides with a pure function (plan.go), and
// applies that decision with the operations of package worktree, each of which happens completely or not at all.
// What the refs can't tell is saved by the transitions in state.go. Before a push, a commit passes the list in gates.go.
package deliver

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/secrets"
)

// staleLockAge is the age at which the lock file of a remote's ref is taken for that of a killed git.
const staleLockAge = 2 * time.Second

const (
	defaultCheckTimeout = 30 * time.Minute
	reconnectPause      = 5 * time.Second
)

// Params configures a Deliverer. Most fields are flags of `triggerd bots run`.
type Params struct {
	Set     *worktree.Set
	Remotes []git.Remote
	// Repositories are those whose cards the runner takes, if the user has named them.
	Repositories          []string
	Base, Setup, ForgeURL string
	PullRequest           bool
	// BranchPrefix replaces worktree.DefaultBranchRoot.
	BranchPrefix                    string
	SignOff, RequestReview, Rewrite bool
	Check                           string
	// CleanCheck runs Setup and Check in a fresh checkout. In a sandbox, they then lack ModelAccess.
	CleanCheck  bool
	ModelAccess sandbox.ModelAccess
	// CheckTimeout is defaultCheckTimeout if it is zero.
	CheckTimeout time.Duration
	// Agent is set if the task is an agent, which can repair its work, and has these Permissions.
	Agent       bool
	Permissions agent.Permissions
	// Patient lets New wait for a forge that is away.
	Patient bool
	// Token is the runner's for triggerd. It is never pushed.
	Token string
	// Print shows the runner's user what the checks have found.
	Print func(format string, args ...any)
}

// Deliverer delivers the work of one runner. It is safe for concurrent use.
type Deliverer struct {
	Params
	repo *git.Repo
	// origin has no name if the repository lacks it.
	origin git.Remote
	// forge is origin's, and is nil unless pull requests are opened.
	forge   provider.Publisher
	account provider.Account
	// setupSecrets are those of the set-up's .env files. They outlast a run, whose agent may move such a file.
	setupSecrets secrets.Set
	// needsToken is set once git's own credentials have failed, and the forge's token has not.
	needsToken atomic.Bool

	// fetching is held during a fetch: two would compete for the locks of refs.
	fetching chan struct{}

	// started is when this process began. Earlier checks may have had other settings.
	started time.Time
	bases   baseChecks
	waits   atomic.Pointer[[]watchedWait]
}

// New checks the remote, the base and the forge's token. An error says how to fix what is missing.
func New(ctx context.Context, p Params) (*Deliverer, error) {
	d := &Deliverer{Params: p, repo: p.Set.Repo, fetching: make(chan struct{}, 1), started: time.Now()}
	if err := d.repo.CheckVersion(ctx); err != nil {
		return nil, err
	}
	d.CleanCheck = p.CleanCheck && p.Check != ""
	d.CheckTimeout = cmp.Or(p.CheckTimeout, defaultCheckTimeout)
	d.BranchPrefix = cmp.Or(p.BranchPrefix, worktree.DefaultBranchRoot)
	p.Set.UseBranchRoot(d.BranchPrefix)
	example := p.Set.BranchPrefix + "card-0123456789ab"
	if !branchName.MatchString(example) || !d.repo.Succeeds(ctx, "check-ref-format", "--branch", example) {
		return nil, errors.New("--branch-prefix: must begin a valid name of a branch, such as bots/")
	}
	switch {
	case len(p.Remotes) > 0 && p.Remotes[0].Name == "origin", len(p.Remotes) == 1 && p.PullRequest:
		d.origin = p.Remotes[0]
	case p.PullRequest:
		return nil, errors.New("--pull-request pushes to origin, which this repository lacks: run `git remote add origin URL`")
	case p.Base == "":
		p.Print("New branches start from HEAD, because this repository has no origin. To add one: git remote add origin URL")
	}
	if p.PullRequest {
		// A push has to be logged in its tracking ref, also in a clone of a single branch.
		d.repo.Tree = d.repo.With("remote."+d.origin.Name+".fetch", "+refs/heads/*:"+trackingRef(d.origin, "*"))
	}
	if err := d.connect(ctx); err != nil {
		return nil, err
	}
	if d.needsToken.Load() { // Git LFS needs it too, to download files
		d.repo.Tree = d.withTokenHelper(d.repo.Tree)
	}
	return d, d.checkClone(ctx)
}

// connect checks the forge and the remote. A runner that has cards to continue waits out an outage, since its
// settings have worked before.
func (d *Deliverer) connect(ctx context.Context) error {
	for first := true; ; first = false {
		err := d.connectOnce(ctx)
		if !d.Patient || !cause.Passes(err) || len(d.Set.Cards()) == 0 {
			return err
		}
		if first {
			d.Print("Waiting for the forge: %s", err)
		}
		if err := retry.Sleep(ctx, max(reconnectPause, time.Until(cause.RetryAt(err)))); err != nil {
			return err
		}
	}
}

func (d *Deliverer) connectOnce(ctx context.Context) error {
	if d.PullRequest {
		if err := d.signIn(ctx); err != nil {
			return fmt.Errorf("--pull-request: %w", err)
		}
	}
	_, err := d.baseOn(ctx, d.remoteOf(d.defaultRepository()))
	return err
}

// checkClone finds the clone's submodules, and says what the user may not expect of the worktrees.
func (d *Deliverer) checkClone(ctx context.Context) error {
	missing, err := d.Set.FindSubmodules(ctx)
	if len(missing) > 0 {
		d.Print("The submodule %s stays empty, because this clone lacks it. To get it, run `git submodule update --init --recursive`, and restart this command.", worktree.List(missing))
	}
	if !d.repo.HasLFS && d.repo.Succeeds(ctx, "grep", "--quiet", "--cached", "filter=lfs", "--", "*.gitattributes") {
		d.Print("This repository uses Git LFS, but git-lfs is not installed. Worktrees get pointers instead of its files, and work that changes one is not published.")
	}
	if below, _ := (git.Tree{}).Run(ctx, "rev-parse", "--show-prefix"); below != "" {
		d.Print("The agent and all commands run at the root of each worktree, not in %[1]s. To run a command there, begin it with `cd %[1]s &&`.", strings.TrimSuffix(below, "/"))
	}
	return err
}

// signIn finds origin's forge and its token, and names the account.
func (d *Deliverer) signIn(ctx context.Context) (err error) {
	servers := d.origin.Servers()
	if d.ForgeURL != "" {
		servers = []string{d.ForgeURL}
	}
	d.forge, err = providers.Discover(ctx, servers...)
	repository := cmp.Or(d.origin.Repository, d.defaultRepository())
	switch {
	case err != nil && (d.origin.HTTP || d.ForgeURL != ""): // the host of an ssh remote need not have a web server
		return err
	case d.forge == nil && d.ForgeURL != "":
		return fmt.Errorf("--forge-url: %s is not %s", d.ForgeURL, providers.ForgeTitles("or"))
	case d.forge == nil:
		d.Print("Branches are pushed without a pull request, because origin is not on %s. If it is, name its web address with --forge-url.", providers.ForgeTitles("or"))
		return nil
	case repository == "":
		return errors.New("the URL of origin names no repository: pass --repository OWNER/NAME")
	}
	if d.account, err = d.forge.SignIn(ctx, repository); err != nil {
		return err
	}
	name := cmp.Or(d.account.Login, "the token's account ("+d.forge.Advice(false).Nameless+")")
	d.Print("Pull requests on %s are opened by %s. That account can't approve its own pull requests, so another has to review them.", d.forge.Server(), name)
	return nil
}

// TokenVariables returns the names of the environment variables that have the forge's token.
func (d *Deliverer) TokenVariables() (names []string) {
	for _, variable := range os.Environ() {
		if name, value, _ := strings.Cut(variable, "="); d.forge != nil && strings.TrimSpace(value) == d.forge.Token().Value() {
			names = append(names, name)
		}
	}
	return names
}

// defaultRepository returns the repository of a launch that names none; "" for origin's.
func (d *Deliverer) defaultRepository() string {
	if len(d.Repositories) == 0 || slices.Contains(d.Repositories, d.origin.Repository) {
		return ""
	}
	return d.Repositories[0]
}

// remoteOf returns the remote that has a repository, or else origin.
func (d *Deliverer) remoteOf(repository string) git.Remote {
	for _, remote := range d.Remotes {
		if repository != "" && strings.EqualFold(remote.Repository, repository) {
			return remote
		}
	}
	return d.origin
}

// base is where new branches start.
type base struct {
	// ref is the local name of that commit. branch is the remote's branch into which pull requests are merged.
	ref, branch   string
	defaultBranch string
}

var symbolicHead = lazyregexp.MustCompile(`(?m)^ref: refs/heads/(\S+)\tHEAD$`)

// baseOn returns the base for the cards of a remote. It asks the remote, whose default branch may have changed.
func (d *Deliverer) baseOn(ctx context.Context, remote git.Remote) (b base, err error) {
	wanted := strings.TrimPrefix(strings.TrimPrefix(d.Base, "refs/heads/"), remote.Name+"/")
	var refs string
	if remote.Name != "" {
		if refs, err = d.remotely(ctx, remote, "ls-remote", "--symref", "--", remote.Name, "HEAD", "refs/heads/"+wanted); err != nil {
			if cause.Passes(err) {
				return b, fmt.Errorf("the remote %s can't be read: %w", remote.Name, err)
			}
			err = fmt.Errorf("the remote %[1]s can't be read: make `git ls-remote %[1]s` work without a prompt (%w)", remote.Name, err)
			return b, cause.Blame(cmp.Or(cause.Of(err), cause.Login), err) // no card has a part in this command
		}
	}
	if head := symbolicHead.FindStringSubmatch(refs); head != nil {
		b.defaultBranch = head[1]
	}
	b.branch = b.defaultBranch
	switch {
	case strings.Contains(refs+"\n", "\trefs/heads/"+wanted+"\n"):
		b.branch = wanted
	case d.Base != "" || remote.Name == "":
		if b.ref = cmp.Or(d.Base, "HEAD"); d.repo.Resolve(ctx, b.ref) == "" {
			return b, fmt.Errorf("--base: %s is neither a branch of the remote nor a commit here: `git ls-remote --heads` lists the branches", d.Base)
		}
	case b.branch == "":
		return b, fmt.Errorf("the remote %[1]s has no default branch: push one with `git push %[1]s HEAD`, or name a branch with --base", remote.Name)
	}
	b.ref = cmp.Or(b.ref, trackingRef(remote, b.branch))
	return b, nil
}

func trackingRef(remote git.Remote, branch string) string {
	return "refs/remotes/" + remote.Name + "/" + branch
}

// fetch updates the tracking refs of some branches of a remote. A branch may be a pattern. Git adds the new tags
// that point into them, from which many builds take their version.
func (d *Deliverer) fetch(ctx context.Context, remote git.Remote, branches ...string) error {
	args := []string{"fetch", "--quiet", "--prune", "--no-prune-tags", "--no-recurse-submodules", "--no-write-fetch-head", "--", remote.Name}
	for _, branch := range branches {
		if branch != "" {
			args = append(args, "+refs/heads/"+branch+":"+trackingRef(remote, branch))
		}
	}
	if remote.Name == "" || args[len(args)-1] == remote.Name {
		return nil
	}
	select {
	case d.fetching <- struct{}{}:
		defer func() { <-d.fetching }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	_, err := d.remotely(ctx, remote, args...)
	if err != nil && retry.Sleep(ctx, staleLockAge) == nil { // another process may have been fetching, or was killed then
		d.repo.UnlockRefs(trackingRef(remote, ""), staleLockAge)
		_, err = d.remotely(ctx, remote, slices.Insert(args, 1, "--no-tags")...) // a tag that can't be stored must stop no work
	}
	if err != nil {
		return fmt.Errorf("fetch from %s: %w", remote.Name, err)
	}
	return nil
}

// remotely runs a command that contacts a remote: with git's own credentials or, if it fails before it has any
// output, with the token of that remote's forge.
func (d *Deliverer) remotely(ctx context.Context, remote git.Remote, args ...string) (string, error) {
	if !d.isOnForge(remote) {
		return d.repo.Run(ctx, args...)
	}
	if d.needsToken.Load() {
		return d.runWithToken(ctx, args...)
	}
	out, err := d.repo.Run(ctx, args...)
	if err == nil || out != "" {
		return out, err
	}
	passes := cause.Passes(err) // then git's own credentials are not to blame
	if out, err = d.runWithToken(ctx, args...); err == nil && !passes {
		d.needsToken.Store(true)
	}
	return out, err
}

// runWithToken runs a command with the forge's token. If that is rejected, the next command may have a new one.
func (d *Deliverer) runWithToken(ctx context.Context, args ...string) (string, error) {
	authorization := "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("x-access-token:"+d.forge.Token().Value()))
	out, err := d.repo.With("http."+d.forge.Server()+"/.extraHeader", authorization).With("http.followRedirects", "false").Run(ctx, args...)
	if cause.Of(err) == cause.Login {
		d.forge.Token().Renew(ctx)
	}
	return out, err
}

// isOnForge reports whether git reaches a remote at the forge's web address, where the token is valid.
func (d *Deliverer) isOnForge(remote git.Remote) bool {
	return d.forge != nil && remote.HTTP && remote.Server == d.forge.Server()
}

// withTokenHelper returns a tree whose credentials for the forge are the token. Git LFS would send a header
// beside the one that the forge gives it for each file.
func (d *Deliverer) withTokenHelper(tree git.Tree) git.Tree {
	server, _ := url.Parse(d.forge.Server())
	key := "credential." + server.Scheme + "://" + server.Host + ".helper"
	const helper = `!f() { echo username=x-access-token; echo "password=$` + provider.TokenEnv + `"; }; f`
	return tree.WithEnv(provider.TokenEnv+"="+d.forge.Token().Value()).With(key, "").With(key, helper) // no other helper may store it
}
