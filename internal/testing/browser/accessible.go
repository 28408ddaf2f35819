package browser

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

var axe = sync.OnceValues(func() (string, error) {
	source, err := npm.Read("axe.min.js")
	return string(source), err
})

// runAxe ends the page's transitions first, because colours on their way have less contrast.
const runAxe = `(async rules => {
	for (const a of document.getAnimations()) if (a.effect.getComputedTiming().endTime !== Infinity) a.finish()
	const { violations } = await axe.run(document, { resultTypes: ['violations'], runOnly: rules })
	return violations.flatMap(v => v.nodes.map(n => ({ rule: v.id, element: n.target.flat().join(' '), html: n.html, todo: n.failureSummary })))
})`

// The rules for all of a page, and for what differs between light and dark.
const (
	allRules    = `(['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'])`
	colourRules = `({ type: 'rule', values: ['color-contrast', 'link-in-text-block'] })`
)

type finding struct{ Rule, Element, HTML, Todo string }

func (f finding) String() string {
	if len(f.HTML) > 200 {
		f.HTML = f.HTML[:200] + "…"
	}
	return fmt.Sprintf("%s: %s\n  %s\n  %s", f.Rule, f.Element, f.HTML, strings.ReplaceAll(f.Todo, "\n", "\n  "))
}

// CheckAccessible fails the test if axe-core finds a fault on the page: WCAG 2.2 AA and best practice.
// Dark colours and a phone are further variants.
func (p *Page) CheckAccessible() {
	p.t.Helper()
	if tier.AllVariants() {
		p.CheckAccessibleInEachLook()
	} else {
		p.checkAccessible(Light)
	}
}

// CheckAccessibleInEachLook is CheckAccessible in light and dark colours and on a phone, also in `make test`.
func (p *Page) CheckAccessibleInEachLook() {
	p.t.Helper()
	p.checkAccessible(Dark, Phone, Light)
}

func (p *Page) checkAccessible(looks ...Look) {
	p.t.Helper()
	for _, look := range looks {
		p.Look(look)
		rules := allRules
		if look.Dark {
			rules = colourRules
		}
		for _, f := range p.findings(rules) {
			assert.Failf(p.t, "not accessible", "%s, %s", look.Name, f)
		}
	}
}

func (p *Page) findings(rules string) []finding {
	p.t.Helper()
	source, err := axe()
	require.NoError(p.t, err)
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	loaded, err := chromedp.Run(ctx, chromedp.Evaluate[bool](`'axe' in window`))
	require.NoError(p.t, err)
	if !loaded {
		require.NoError(p.t, chromedp.Do(ctx, chromedp.Evaluate[chromedp.Void](source)))
	}
	found, err := chromedp.Run(ctx, chromedp.Evaluate[[]finding](runAxe+rules, chromedp.EvalAwaitPromise))
	require.NoError(p.t, err)
	return found
}
