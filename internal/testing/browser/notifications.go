package browser

import (
	_ "embed"
	"fmt"
	"slices"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"
)

//go:embed notifications.js
var recordNotifications string

// Hide minimizes the page's window, so the browser itself tells the page that it is hidden.
// Unlike a person's browser, this one neither delays the timers of a hidden page nor freezes it.
func (p *Page) Hide() {
	p.t.Helper()
	p.setWindow(cdpbrowser.WindowStateMinimized, "hidden")
}

func (p *Page) setWindow(state cdpbrowser.WindowState, visibility string) {
	p.t.Helper()
	window := call(p, cdpbrowser.GetWindowForTarget, cdpbrowser.GetWindowForTargetParams{})
	call(p, cdpbrowser.SetWindowBounds, cdpbrowser.SetWindowBoundsParams{WindowID: window.WindowID, Bounds: &cdpbrowser.Bounds{WindowState: state}})
	until(p, func(now string) bool { return now == visibility }, "visibility")
}

// AllowNotifications grants the browser's permission in place of its prompt, which a headless browser
// lacks. It records the notifications of the page that is open now.
func (p *Page) AllowNotifications() {
	p.t.Helper()
	call(p, cdpbrowser.SetPermission, cdpbrowser.SetPermissionParams{
		Permission:       &cdpbrowser.PermissionDescriptor{Name: "notifications"},
		Setting:          cdpbrowser.PermissionSettingGranted,
		BrowserContextID: chromedp.FromContext(p.ctx).BrowserContextID,
	})
	p.Eval(recordNotifications)
}

// Notification is a notification that a page has created.
type Notification struct {
	Title, Body string
	// Visibility is that of the page at that moment.
	Visibility string

	page  *Page
	index int
}

// Notified waits for a notification with this body, which the browser must have shown if it can show any.
func (p *Page) Notified(body string) Notification {
	p.t.Helper()
	meant := func(n Notification) bool { return n.Body == body }
	all := until(p, func(all []Notification) bool { return slices.ContainsFunc(all, meant) }, "notifications")
	index := slices.IndexFunc(all, meant)
	n := all[index]
	n.page = p
	n.index = index
	return n
}

// Click restores the window and sends the notification a click event. No command can click on the desktop.
func (n Notification) Click() {
	n.page.t.Helper()
	n.page.setWindow(cdpbrowser.WindowStateNormal, "visible")
	n.page.Eval(fmt.Sprintf("notified[%d].dispatchEvent(new Event('click'))", n.index))
}

// Title returns the tab's title.
func (p *Page) Title() string {
	p.t.Helper()
	return until(p, func(string) bool { return true }, "title")
}
