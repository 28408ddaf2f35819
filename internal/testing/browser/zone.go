package browser

import "github.com/chromedp/cdproto/emulation"

// Zone sets the reader's time zone, such as Europe/Berlin.
func (p *Page) Zone(name string) {
	p.t.Helper()
	call(p, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: name})
}
