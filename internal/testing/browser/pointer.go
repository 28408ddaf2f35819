package browser

import "github.com/chromedp/chromedp"

// Rest puts the pointer on the element that See would find. The returned function clicks there, whatever is
// under the pointer by then.
func (p *Page) Rest(selector, text string) (click func()) {
	p.t.Helper()
	at := p.point(selector, text)
	p.mouse(chromedp.MouseMoved, at, 0)
	return func() {
		p.t.Helper()
		p.mouse(chromedp.MousePressed, at, 1)
		p.mouse(chromedp.MouseReleased, at, 0)
	}
}
