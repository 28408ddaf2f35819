package browser

import (
	"context"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// Eval runs statements in the page, for what a reader can't do there, such as hiding its tab.
func (p *Page) Eval(script string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	_, err := chromedp.Run(ctx, chromedp.Evaluate[[]byte]("{"+script+"}; true"))
	require.NoError(p.t, err)
}
