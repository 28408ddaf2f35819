package botkit_test

import (
	"context"
	"fmt"
	"log"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Serve a bot over HTTP. A launch that is delivered twice runs once.
// docs/examples/bot is a bot that fetches its launches instead.
func Example() {
	const secret = "whsec_ZXhhbXBsZS1leGFtcGxlLWV4YW1wbGUh" // triggerd shows it when you create the bot
	dir, err := os.MkdirTemp("", "bot")
	check(err)
	defer func() { _ = os.RemoveAll(dir) }()
	keys, err := botkit.OpenKeys(filepath.Join(dir, "keys")) // a real bot keeps this file
	check(err)
	defer func() { _ = keys.Close() }()

	bot, err := botkit.NewHandler(secret, keys, func(_ context.Context, run *botkit.Run) error {
		fmt.Println("working on", run.About())
		return nil
	})
	check(err)
	server := httptest.NewServer(bot) // or http.ListenAndServe
	defer server.Close()

	// triggerd does this part.
	sender := launch.NewHTTP(launch.HTTPParams{Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	for range 2 {
		_, err := sender.Launch(context.Background(), trigger.LaunchRequest{
			Bot:    trigger.BotSpec{URL: server.URL},
			Secret: []byte(secret),
			Key:    "home/000000000001|ship",
			Body:   `{"type": "launch", "card": {"name": "work-1", "title": "Fix the login page"}}`,
		})
		check(err)
	}
	bot.Wait()
	// Output: working on work-1: Fix the login page
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
