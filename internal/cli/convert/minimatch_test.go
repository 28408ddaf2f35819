package convert

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// change is a pull request.
type change struct {
	paths      []string
	base, head string
}

// clause is a generated part of a configuration, with what it means to the labeler.
type clause struct {
	yaml  string
	holds func(change) bool
}

// generator makes configurations from patterns whose matches it has from minimatch.
type generator struct {
	*rand.Rand
	patterns []string
	paths    []string
	matched  map[string][]string
}

func newGenerator(t *testing.T) *generator {
	t.Helper()
	g := &generator{Rand: rand.New(rand.NewPCG(random.Seed(t), 0))}
	piece := func() string {
		return g.pick("a", "b", "*", "*", "**", "?", ".", ".md", "[ab]", "[!a]", "[^-b]", "[a-c]", "{a,b}", "{,a}", "{a/b,*}", "{a,{b,**}}", "@(a|ab)", `\[a\]`, "é",
			"[.|-]", "[a, b]", "[!+@~=]")
	}
	segment := func() string { return g.pick("**", "a", piece(), strings.Join(several(g, piece), "")) }
	for len(g.patterns) < random.Longer(300) {
		pattern := g.pick("", "", "", "", "", "!", "!", g.pick("!!", "./", "/", "#", "a//")) + strings.Join(several(g, segment), "/")
		pattern += g.pick("", "", "", g.pick("/**", "/"))
		if _, err := translateGlob(pattern); err == nil {
			g.patterns = append(g.patterns, pattern)
		}
	}
	name := func() string {
		return g.pick("a", "a", "b", "b", "ab", "A", ".a", "a.md", "[a]", "é", g.pick("|", "-", ",", "+"))
	}
	for range 80 {
		g.paths = append(g.paths, strings.Join(several(g, name), "/"))
	}

	question, err := json.Marshal(map[string][]string{"patterns": g.patterns, "paths": g.paths})
	require.NoError(t, err)
	script, err := os.ReadFile("testdata/minimatch.js")
	require.NoError(t, err)
	node := exec.CommandContext(t.Context(), npm.Node(t), "--eval", string(script))
	node.Env = append(os.Environ(), "NODE_PATH="+npm.Modules(t))
	node.Stdin = bytes.NewReader(question)
	node.Stderr = t.Output()
	answer, err := node.Output()
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(answer, &g.matched))
	return g
}

func (g *generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }
func (g *generator) pattern() string               { return g.pick(g.patterns...) }

func (g *generator) matches(pattern, path string) bool {
	return slices.Contains(g.matched[pattern], path)
}

func several[T any](g *generator, one func() T) (list []T) {
	for range 1 + g.IntN(3) {
		list = append(list, one())
	}
	return list
}

// holdsFor reports whether a test holds for "any" or "all" of the values.
func holdsFor[T any](quantifier string, values []T, test func(T) bool) bool {
	if quantifier == "any" {
		return slices.ContainsFunc(values, test)
	}
	return !slices.ContainsFunc(values, func(value T) bool { return !test(value) })
}

func listOf(texts []string) string { return "['" + strings.Join(texts, "', '") + "']" }

// combined joins clauses in a format such as [%s].
func combined(format, quantifier string, clauses ...clause) clause {
	var texts []string
	for _, c := range clauses {
		texts = append(texts, c.yaml)
	}
	return clause{fmt.Sprintf(format, strings.Join(texts, ", ")), func(pull change) bool {
		return holdsFor(quantifier, clauses, func(c clause) bool { return c.holds(pull) })
	}}
}

// filesMatchingAll is a key under which any or all files must match all patterns.
func (g *generator) filesMatchingAll(key, quantifier string) clause {
	patterns := several(g, g.pattern)
	return clause{key + ": " + listOf(patterns), func(pull change) bool {
		return holdsFor(quantifier, pull.paths, func(path string) bool {
			return holdsFor("all", patterns, func(pattern string) bool { return g.matches(pattern, path) })
		})
	}}
}

// patternMatching is a key under which one pattern must match any or all files.
func (g *generator) patternMatching(key, quantifier string) clause {
	patterns := several(g, g.pattern)
	return clause{key + ": " + listOf(patterns), func(pull change) bool {
		return holdsFor("any", patterns, func(pattern string) bool {
			return holdsFor(quantifier, pull.paths, func(path string) bool { return g.matches(pattern, path) })
		})
	}}
}

func (g *generator) plainPattern(pattern string) clause {
	return clause{"'" + pattern + "'", func(pull change) bool {
		return holdsFor("any", pull.paths, func(path string) bool { return g.matches(pattern, path) })
	}}
}

func (g *generator) labelOfV4() clause {
	return combined("[%s]", "any", several(g, func() clause {
		some := g.filesMatchingAll("any", "any")
		all := g.filesMatchingAll("all", "all")
		return []clause{g.plainPattern(g.pattern()), some, all, combined("{%s}", "all", some, all)}[g.IntN(4)]
	})...)
}

func (g *generator) selector(quantifier string) clause {
	if g.IntN(4) == 0 {
		side := g.pick("base", "head")
		expressions := several(g, func() string { return g.pick("^main$", "^fix/", `\d`, "a|x") })
		return clause{side + "-branch: " + listOf(expressions), func(pull change) bool {
			branch := map[string]string{"base": pull.base, "head": pull.head}[side]
			return holdsFor(quantifier, expressions, func(e string) bool { return regexp.MustCompile(e).MatchString(branch) })
		}}
	}
	return combined("changed-files: [%s]", quantifier, several(g, func() clause {
		return []clause{
			g.patternMatching("any-glob-to-any-file", "any"), g.patternMatching("any-glob-to-all-files", "all"),
			g.filesMatchingAll("all-globs-to-any-file", "any"), g.filesMatchingAll("all-globs-to-all-files", "all"),
		}[g.IntN(4)]
	})...)
}

func (g *generator) labelOfV5() clause {
	loose := g.selector("any")
	some := combined("any: [%s]", "any", g.selector("any"), g.selector("any"))
	all := combined("all: [%s]", "all", g.selector("all"))
	return []clause{
		combined("[%s]", "any", loose, g.selector("any")),
		combined("[%s]", "any", some, loose), // it joins the `any` before it
		combined("[%s]", "all", loose, some),
		combined("[%s]", "all", all, loose),
		combined("[all: [%s]]", "all", g.selector("all"), g.selector("all")),
	}[g.IntN(5)]
}

// compare converts one label, and returns how many of the pull requests get it.
func compare(t *testing.T, version string, label clause, pulls []change) (labeled int) {
	t.Helper()
	o := run(t, "it: "+label.yaml, workflowOf(nightly, "actions/labeler@"+version, "sync-labels: true"))
	require.False(t, o.failed, o.report)
	require.Empty(t, o.disabled())
	if strings.Contains(o.report, "would be invalid: when") {
		return 0 // it is too long
	}
	var matchers []*match.Matcher
	for _, name := range o.names {
		matchers = append(matchers, o.matcher(t, name))
	}
	for _, pull := range pulls {
		card := item{pull: true, labels: "it"}.card()
		card.PullRequest = tracker.PullFields{Base: pull.base, Head: pull.head}
		e := &trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
			Kind: tracker.KindPushed, CardID: card.ID, BoardID: card.BoardID, Actor: tracker.Actor{Kind: tracker.ActorHuman},
			After: card.Snapshot(), Files: &tracker.PullFiles{Paths: pull.paths},
		}}
		var added, removed []string
		for _, m := range matchers {
			fires, err := m.Match(e)
			require.NoError(t, err)
			if fires {
				added = append(added, m.Subscription().Do.AddLabels...)
				removed = append(removed, m.Subscription().Do.RemoveLabels...)
			}
		}
		want := label.holds(pull)
		require.Equal(t, want, slices.Contains(added, "it"), "%s\n%+v\n%s", label.yaml, pull, o.text)
		require.Equal(t, !want, slices.Contains(removed, "it"), "%s\n%+v\n%s", label.yaml, pull, o.text)
		if want {
			labeled++
		}
	}
	return labeled
}

func TestLabeler_AgreesWithMinimatch(t *testing.T) {
	t.Parallel()
	g := newGenerator(t)
	var single, mixed []change
	for _, path := range g.paths {
		single = append(single, change{paths: []string{path}, base: "main"})
	}
	for range 20 {
		paths := several(g, func() string { return g.pick(g.paths...) })
		mixed = append(mixed, change{paths, g.pick("main", "v2"), g.pick("fix/1", "new")})
	}
	for _, pattern := range g.patterns {
		compare(t, "v4", g.plainPattern(pattern), single)
	}
	configurations := random.Longer(50)
	var byV4, byV5 int
	for range configurations {
		byV4 += compare(t, "v4", g.labelOfV4(), mixed)
		byV5 += compare(t, "v5", g.labelOfV5(), mixed)
	}
	for _, labeled := range []int{byV4, byV5} {
		require.InDelta(t, 0.5, float64(labeled)/float64(configurations*len(mixed)), 0.4, "both results are common")
	}
}
