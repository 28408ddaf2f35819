// Package manual reads the manual of the real binary in a browser. It is a package of its own, so that a changed
// page repeats no other browser test.
package manual

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/browser"
)

// SearchWithoutScript has a visitor without a sign-in or a script search the manual, and open a result and a picture.
func SearchWithoutScript(t *testing.T, serverURL string) {
	t.Helper()
	p := browser.OpenWithoutScript(t, serverURL+"/manual")
	p.Click("nav.chapters a", "Glossary")
	p.See("h1", "Glossary")
	p.Fill("Search the manual", "How do I back up the database?")
	p.Press("Enter")
	p.Click(".results a", "Backup and restore")
	p.See("h1", "Backup and restore")
	p.Go(serverURL + "/manual/troubleshooting") // a picture that fails to load fails the test
	p.See("article img", "")
}
