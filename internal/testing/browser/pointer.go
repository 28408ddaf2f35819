package browser

import (
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Rest puts the pointer on the element that See would find. The returned function clicks there, whatever is
// under the pointer by then.
func (p *Page) Rest(selector, text string) (click func()) {
	p.t.Helper()
	var at point
	// The element can move, or the next page can replace it, before the pointer arrives.
	wait.Until(p.t, "the pointer is over "+selector+" "+text, func() bool {
		at = p.point(selector, text)
		p.mouse(chromedp.MouseMoved, at, 0)
		hovered, err := ask[*point](p, "hovered", selector, text)
		return err == nil && hovered != nil && *hovered == at
	})
	return func() {
		p.t.Helper()
		p.mouse(chromedp.MousePressed, at, 1)
		p.mouse(chromedp.MouseReleased, at, 0)
	}
}

// Hold presses the mouse button on the element that See would find. The returned function releases the button.
func (p *Page) Hold(selector, text string) (release func()) {
	p.t.Helper()
	p.Rest(selector, text)
	at := p.point(selector, text)
	p.mouse(chromedp.MousePressed, at, 1)
	return func() {
		p.t.Helper()
		p.mouse(chromedp.MouseReleased, at, 0)
	}
}

// DoubleClick clicks twice on the element that See would find, without waiting for what the first click starts.
func (p *Page) DoubleClick(selector, text string) {
	p.t.Helper()
	p.Rest(selector, text)
	at := p.point(selector, text)
	for count := range int64(2) {
		click := input.DispatchMouseEventParams{Type: chromedp.MousePressed, X: at.X, Y: at.Y, Button: input.MouseButtonLeft, ClickCount: count + 1}
		call(p, input.DispatchMouseEvent, click)
		click.Type = chromedp.MouseReleased
		call(p, input.DispatchMouseEvent, click)
	}
}
