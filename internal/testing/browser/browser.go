// Package browser opens pages in headless Chromium for tests. All tests of a process share
// one browser. Each Page has cookies and storage of its own, so tests run in parallel.
//
//	func TestMain(m *testing.M) {
//		code := m.Run()
//		browser.Close()
//		os.Exit(code)
//	}
//
//	func TestSignIn(t *testing.T) {
//		p := browser.Open(t, server.URL+"/sign-in")
//		p.Fill("Token", token)
//		p.Click("button", "Sign in")
//		p.At("/workspaces")
//		p.See("h1", "Workspaces")
//		p.CheckAccessible()
//	}
//
// Clicks, keys and drags are real input events. A method that names an element waits for
// it. A test fails if its page logs an error, breaks its content security policy, gets an
// error for a request, or sends a request beyond this machine.
package browser

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/chromedp/chromedp"
)

// EnvPath is the environment variable with the path of the browser. Without it, the first
// Chromium or Chrome that is installed is taken.
const EnvPath = "TRIGGERD_TEST_CHROMIUM"

var names = []string{
	// Debian's headless shell opens pages faster. Its script on PATH would not pass a kill on.
	"/usr/lib/chromium/chromium-headless-shell",
	"chromium", "chromium-browser", "google-chrome", "google-chrome-stable",
	"/Applications/Chromium.app/Contents/MacOS/Chromium",
	"/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
}

var errMissing = errors.New("these tests need Chromium: install it (Debian: apt-get install chromium; macOS: brew install --cask chromium), or set " + EnvPath + " to the path of Chromium or Chrome")

// shared is the browser of this process. It starts with the first page.
var shared struct {
	once sync.Once
	ctx  context.Context
	err  error
}

func start() (context.Context, error) {
	shared.once.Do(func() {
		path, err := find(names)
		if err != nil {
			shared.err = err
			return
		}
		// As root, chromedp adds --no-sandbox. The profile is a new directory that it removes.
		options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.DisableGPU, chromedp.WSURLReadTimeout(patience),
			chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
			// Otherwise Chromium drops clicks and keys until it has painted a new page.
			chromedp.Flag("allow-pre-commit-input", true))
		allocator, _ := chromedp.NewExecAllocator(context.Background(), options...)
		shared.ctx, _ = chromedp.NewContext(allocator)
		if err := chromedp.Do(shared.ctx); err != nil {
			shared.err = fmt.Errorf("start %s: %w", path, err)
		}
	})
	return shared.ctx, shared.err
}

func find(names []string) (string, error) {
	if path := os.Getenv(EnvPath); path != "" {
		return exec.LookPath(path)
	}
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errMissing
}

// Close ends the browser and removes its profile. Call it after all tests.
func Close() {
	if shared.ctx == nil {
		return
	}
	ctx, cancel := context.WithTimeout(shared.ctx, 10*time.Second)
	defer cancel()
	_ = chromedp.Cancel(ctx)
}
