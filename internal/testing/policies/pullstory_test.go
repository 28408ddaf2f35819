package policies

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"
)

// The verbs of a story about a pull request. Each step has one.
const (
	// predates opens the pull request before the connection creates cards for pull requests.
	predates        = "open before the import"
	opensDraft      = "open a draft of docs"
	pushesCode      = "push code"
	pushesDocs      = "push docs"
	forcePushesCode = "force-push code"
	forcePushesDocs = "force-push docs"
	togglesDraft    = "toggle the draft"
	retargets       = "change the base"
	approves        = "approve"
	requestsChanges = "request changes"
	reviews         = "review"
	togglesClosed   = "close or reopen"
	merges          = "merge"
)

var (
	pullOpenings = []string{opens, opensDraft, predates}
	pullPushes   = []string{pushesCode, pushesDocs, forcePushesCode, forcePushesDocs}
	pullReviews  = []string{approves, requestsChanges, reviews}
)

var pullEdits = []step{
	{by: theAuthor, does: pushesDocs},
	{by: theAuthor, does: forcePushesCode},
	{by: theAuthor, does: togglesDraft},
	{by: mona, does: approves},
	{by: theAuthor, does: retargets},
	{by: theAuthor, does: togglesClosed},
	{by: theAuthor, does: pushesCode},
	{by: mona, does: requestsChanges},
	{by: theAuthor, does: forcePushesDocs},
	{by: mona, does: reviews},
	{by: outsider, does: approves},
}

// pullStories generates stories about a pull request. Before any other step, a member reopens a closed one.
func pullStories() *rapid.Generator[story] {
	return rapid.Custom(func(t *rapid.T) story {
		author := oneOf(t, outsider, writer)
		s := story{{by: author, does: oneOf(t, pullOpenings...)}}
		edits := rapid.Permutation(pullEdits).Draw(t, "edits")[:6]
		for range oneOf(t, 8, 12, 5, 2) {
			next := oneOf(t, edits...)
			switch next.by {
			case theAuthor:
				next.by = author
			case author: // who can't approve
				next.does = reviews
			}
			s = append(s, next)
		}
		if rapid.Bool().Draw(t, "merged") {
			s = append(s, step{by: mona, does: merges})
		}
		for i := range s {
			s[i].after = oneOf(t, quickPauses...)
			s[i].late = oneOf(t, lateness...)
			s[i].mishap = oneOf(t, "", reversed, repeated)
		}
		if rapid.Bool().Draw(t, "quiet") {
			s[rapid.IntRange(1, len(s)-1).Draw(t, "step")].after = oneOf(t, quietPauses...)
		}
		return s
	})
}

// pullState is a pull request as people have left it.
type pullState struct {
	paths                 []string
	base                  string
	draft, closed, merged bool
}

// with returns the state after a verb. n makes the names of new files and branches unique.
func (s pullState) with(verb string, n int) pullState {
	code, docs := fmt.Sprintf("src/%d.go", n), fmt.Sprintf("docs/.%d \"<b>\".md", n)
	switch verb {
	case opens, predates:
		return pullState{paths: []string{code}, base: "main"}
	case opensDraft:
		return pullState{paths: []string{docs}, base: "main", draft: true}
	case pushesCode:
		s.paths = append(slices.Clone(s.paths), code)
	case pushesDocs:
		s.paths = append(slices.Clone(s.paths), docs)
	case forcePushesCode:
		s.paths = []string{code}
	case forcePushesDocs:
		s.paths = []string{docs}
	case togglesDraft:
		s.draft = !s.draft
	case retargets:
		if s.isBackport() {
			s.base = fmt.Sprint("next-", n)
		} else {
			s.base = fmt.Sprint("release-", n)
		}
	case togglesClosed:
		s.closed = !s.closed
	case merges:
		s.closed = true
		s.merged = true
	}
	return s
}

func (s pullState) isBackport() bool { return strings.HasPrefix(s.base, "release") }

// pullAct is a request of a person.
type pullAct struct {
	at       time.Duration
	by, verb string
	after    pullState
}
