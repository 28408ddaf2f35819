package deliver

import (
	"context"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var (
	// rejection matches the line of `git push --porcelain` for a ref that was not updated.
	rejection = lazyregexp.MustCompile(`(?m)^!\t\S+\t(\[([a-z ]+)\].*)$`)
	// These match git's reasons for a remote's rejection that don't concern the commits.
	lostRace      = lazyregexp.MustCompile(`cannot lock ref|failed to (lock|update ref)|incorrect old value`)
	remoteProblem = lazyregexp.MustCompile(`(?i)unpacker error|unable to |internal server error|permission denied|\(fail(ure|ed)\)|email privacy`)
	// pushNoise matches what git adds to the message of a remote.
	pushNoise = lazyregexp.MustCompile(`\b(git push|remote|error): |failed to push some refs to .*`)
)

// reach says whose pushes a rule of origin rejects.
type reach int

const (
	thisCard reach = iota
	// everyNewBranch is thisCard for a branch that origin already has.
	everyNewBranch
	everyCard
)

// pushRule is a reason for a rejection that no change to files or messages removes. Git gives it only in the
// remote's words.
type pushRule struct {
	words  *lazyregexp.Regexp
	reach  reach
	remedy string
}

var pushRules = []pushRule{
	{
		words:  lazyregexp.MustCompile(`(?i)(verified|valid) signature|(unverified|unsigned) commit|signed commits|commits? must be signed( with|[.,]|\s*$)`),
		reach:  everyCard,
		remedy: "origin requires signed commits: set commit.gpgsign and user.signingkey in the runner's clone, add the key to its account, and restart the runner",
	},
	{
		words:  lazyregexp.MustCompile("(?i)to create or update workflow|workflows?[`'\"]? (scope|permission)"),
		reach:  thisCard,
		remedy: "the runner's token may not change workflows: give it the `workflow` scope, or the permission to write workflows",
	},
	{
		words:  lazyregexp.MustCompile(`(?i)added to a merge queue|queued for merging`),
		reach:  thisCard,
		remedy: "the pull request is in a merge queue: remove it from the queue",
	},
	{
		words:  lazyregexp.MustCompile(`(?i)branch names? (\S+ )?(must|does not|is not)|invalid branch name|creations being restricted|exists; cannot create|refname conflict|directory file conflict|\bGH005\b`),
		reach:  everyNewBranch,
		remedy: "origin does not accept the branch's name: allow it there, or restart the runner with another --branch-prefix",
	},
	{
		words: lazyregexp.MustCompile(`(?i)not (allowed|authorized) to (force.)?push (code )?to|protected from force push|cannot force-push|` +
			`this (protected ref|locked branch)|changes must be made through|required status check`),
		reach:  everyNewBranch,
		remedy: "origin protects the branch: exempt it from that rule or, if it is new, restart the runner with another --branch-prefix",
	},
	{
		words:  lazyregexp.MustCompile(`(?i)internal server error \(no message`), // some forges fail so at an unsigned commit
		reach:  everyCard,
		remedy: "origin has failed to check the push: read its log, and if it requires signed commits, set commit.gpgsign in the runner's clone and restart the runner",
	},
}

// pushError returns the error for a failed push with an output. isNew is set if origin lacks the branch.
func (r *Round) pushError(out string, err error, isNew bool) error {
	found := rejection.FindStringSubmatch(out)
	if found == nil {
		return fmt.Errorf("push to origin: %w", err)
	}
	summary, status := found[1], found[2]
	said := strings.TrimSpace(pushNoise.ReplaceAllString(err.Error(), ""))
	said = strings.TrimSuffix(summary+": "+said, ": ")
	shown := tracker.ClipWithin(r.mask(said), shownMaxBytes)
	for _, rule := range pushRules {
		if rule.words.MatchString(said) {
			return rule.verdict(shown, isNew)
		}
	}
	switch {
	case status == "rejected", lostRace.MatchString(summary):
		return fmt.Errorf("push to origin: %w: %w", errOvertaken, err)
	case status != "remote rejected", remoteProblem.MatchString(summary):
		return cause.Blame(cause.Outage, fmt.Errorf("origin rejected the push: %s: %w", summary, err))
	}
	return &refusal{fault: rejectedPush, reason: "origin rejected the push: " + shown, advice: repairAdvice}
}

// verdict pauses the runner if the next card would be rejected too. Otherwise only this card waits for a person.
func (p pushRule) verdict(said string, isNew bool) error {
	if p.reach == everyCard || (p.reach == everyNewBranch && isNew) {
		return cause.Blame(cause.Machine, fmt.Errorf("%s. Git reported: %s", p.remedy, said))
	}
	return &refusal{fault: blockedPush, reason: p.remedy, detail: quoteEnd("Git reported:", said)}
}

// adoptBranchPrefix renames a branch whose first push has failed, if the runner now has another --branch-prefix.
func (r *Round) adoptBranchPrefix(ctx context.Context) error {
	wasTried := r.result != nil && r.result.Pushing != ""
	isLocal := r.pull == nil && r.tree.State.Shared == ""
	if !wasTried || !isLocal || r.target != r.tree.Branch {
		return nil
	}
	name := r.ownBranch(r.seriesOf(r.target), nil)
	if name == r.target || r.pushedTip(ctx) != "" {
		return nil
	}
	r.target = name
	return r.tree.Rename(ctx, name)
}
