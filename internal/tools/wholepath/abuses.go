package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// memberPrefix begins the name of each of the member's triggers and bots.
	memberPrefix  = "m-"
	memberComment = "Please update"
	// fillMax ends the saving of triggers or bots if no limit does.
	fillMax = 120
	onMove  = `"on": {"board": "work", "kinds": ["card.moved"]}`
	// noGuards is what the member asks for first, and mostPerCard what it settles for.
	noGuards    = `"max_per_minute": 0, "max_per_card": 0, `
	mostPerCard = `"max_per_card": 100, `
)

// abuse is an entry of -customers: what a member does with a member's token.
type abuse struct {
	name    string
	prepare func(context.Context, *customer) error
	// act runs during the measurement, until it is done or its context ends. It may be nil.
	act func(context.Context, *customer) error
}

func allAbuses() []abuse {
	return []abuse{
		sweepAbuse(),
		{name: "doubling", prepare: saveCreatingSweeps, act: repeatSweeps},
		{name: "subtasks", prepare: saving(`"on": {"board": "notes", "kinds": ["card.created"]}, "do": {"create": {"board": "notes", "title": "Subtask"}}`), act: createNotes},
		{name: "comments", prepare: saving(onMove + `, "do": {"comment": "` + memberComment + `"}`)},
		{name: "expression", prepare: saveExpressions},
		{name: "plans", prepare: saving(timerRule), act: repeatPlans},
		{name: "offered", prepare: saving(onMove + `, "bot": "offered"`)},
		{name: "webhooks", prepare: savingWebhooks("accepting"), act: repeatTests},
		{name: "hanging", prepare: savingWebhooks("hanging")},
		{name: "labels", prepare: saveLabelRules},
	}
}

// post sends a request as the member. rejected says that triggerd has turned it down by a rule or a limit.
func (c *customer) post(ctx context.Context, path, body string) (rejected, err error) {
	for {
		response, err := call(ctx, "POST", c.nextServer(), "/v1/tenants/"+c.id+path, []byte(body), "Authorization", "Bearer "+c.token)
		switch statusOf(response) {
		case http.StatusServiceUnavailable:
			sleep(ctx, time.Second)
		case http.StatusForbidden, http.StatusConflict, http.StatusUnprocessableEntity, http.StatusTooManyRequests:
			return err, nil
		default:
			return nil, err
		}
	}
}

// fill saves triggers or bots until one is rejected. Each has the fields of the first variant that is accepted.
func (c *customer) fill(ctx context.Context, path string, variants func(n int) []string) (names []string, err error) {
	variant := 0
	for len(names) < fillMax && variant < len(variants(0)) {
		name := fmt.Sprint(memberPrefix, len(names))
		rejected, err := c.post(ctx, path, fmt.Sprintf(`{"name": %q, %s}`, name, variants(len(names))[variant]))
		if err != nil {
			return nil, err
		}
		if rejected == nil {
			names = append(names, name)
			continue
		}
		c.logOnce(fmt.Sprintf("after %d: %v", len(names), rejected))
		if len(names) > 0 {
			break
		}
		variant++
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%s: each variant was rejected", path)
	}
	return names, nil
}

func (c *customer) logOnce(text string) {
	if !c.logged[text] {
		c.logged[text] = true
		log.Print("  ", text)
	}
}

func (c *customer) fillTriggers(ctx context.Context, variants func(n int) []string) (err error) {
	c.triggers, err = c.fill(ctx, "/subscriptions", variants)
	return err
}

// unguarded returns the variants of each rule, with the weakest guards first.
func unguarded(rules ...string) (variants []string) {
	for _, rule := range rules {
		variants = append(variants, noGuards+rule, mostPerCard+rule)
	}
	return variants
}

// saving fills the tenant with the first of the rules that is accepted.
func saving(rules ...string) func(context.Context, *customer) error {
	return func(ctx context.Context, c *customer) error {
		return c.fillTriggers(ctx, func(int) []string { return unguarded(rules...) })
	}
}

// sweepsOf returns a sweep of each minute, and an hourly one that is not due during the turn.
func sweepsOf(board, action string) []string {
	const rule = `"on": {"board": %q, "schedule": "%s * * * *"}, "do": %s`
	inHalfAnHour := strconv.Itoa((time.Now().UTC().Minute() + 30) % 60)
	return []string{fmt.Sprintf(rule, board, "*", action), fmt.Sprintf(rule, board, inHalfAnHour, action)}
}

// sweepAbuse comments on all cards with each trigger. The member starts the sweeps instead of waiting for their time.
func sweepAbuse() abuse {
	return abuse{name: "sweeps", prepare: saving(sweepsOf("work", `{"comment": "`+memberComment+`"}`)...), act: runSweeps}
}

func runSweeps(ctx context.Context, c *customer) error {
	for _, name := range c.triggers {
		rejected, err := c.post(ctx, "/subscriptions/"+name+"/run", "{}")
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return err
		}
		if rejected != nil {
			c.logOnce(rejected.Error())
			break
		}
	}
	return nil //nolint:nilerr // a rejection and the turn's end are expected
}

func saveCreatingSweeps(ctx context.Context, c *customer) error {
	for range 5 {
		if err := errors.Join(c.post(ctx, "/cards", note)); err != nil {
			return err
		}
	}
	return saving(sweepsOf("notes", `{"create": {"board": "notes", "title": "Notes"}}`)...)(ctx, c)
}

func repeatSweeps(ctx context.Context, c *customer) error {
	for ; ctx.Err() == nil; sleep(ctx, time.Second) {
		if err := runSweeps(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

// postRepeatedly sends a request until ctx ends. It fails unless triggerd accepts one, or is still busy with the first.
func (c *customer) postRepeatedly(ctx context.Context, pause time.Duration, path, body string) error {
	var lastRejection error
	accepted := false
	for {
		rejected, err := c.post(ctx, path, body)
		if ctx.Err() != nil {
			break
		}
		if err != nil && !errors.Is(err, context.DeadlineExceeded) { // a plan may wait long for its turn
			return err
		}
		if rejected == nil {
			accepted = true
		} else {
			lastRejection = rejected
			sleep(ctx, probeEvery)
		}
		sleep(ctx, pause)
	}
	if accepted {
		return nil
	}
	return lastRejection
}

const note = `{"board": "notes", "column": "c0", "title": "A note"}`

func createNotes(ctx context.Context, c *customer) error {
	return c.postRepeatedly(ctx, time.Second, "/cards", note)
}

// saveExpressions saves conditions that never hold, and that read the large card's body for each pair of its labels.
func saveExpressions(ctx context.Context, c *customer) error {
	const rule = `"on": {"board": "work", "kinds": ["card.edited"]}, "when": %q, "do": {"comment": "` + memberComment + `"}`
	return saving(
		fmt.Sprintf(rule, "card.labels.exists(a, card.labels.exists(b, size(card.body) < 0))"),
		fmt.Sprintf(rule, "card.labels.exists(a, size(card.body) < 0)"),
	)(ctx, c)
}

const timerRule = `"on": {"board": "work", "to": "c0"}, "idle": "7d", "do": {"comment": "` + memberComment + `"}`

// repeatPlans keeps two plans and two forecasts running.
func repeatPlans(ctx context.Context, c *customer) error {
	var loops errgroup.Group
	for range 2 {
		loops.Go(func() error { return c.postRepeatedly(ctx, 0, "/plan", `{"days": 400}`) })
		loops.Go(func() error {
			return c.postRepeatedly(ctx, 0, "/subscriptions/dry-run?all=true&compare=true", `{"name": "m-draft", `+timerRule+`}`)
		})
	}
	return loops.Wait()
}

// savingWebhooks fills the tenant with bots at a path of the scene's bots, and with triggers that launch them.
func savingWebhooks(path string) func(context.Context, *customer) error {
	return func(ctx context.Context, c *customer) error {
		bots, err := c.fill(ctx, "/bots", func(int) []string { return []string{fmt.Sprintf(`"url": "%s/%s"`, c.botServer.URL, path)} })
		if err != nil {
			return err
		}
		return c.fillTriggers(ctx, func(n int) []string { return unguarded(fmt.Sprintf(`%s, "bot": %q`, onMove, bots[n%len(bots)])) })
	}
}

func repeatTests(ctx context.Context, c *customer) error {
	return c.postRepeatedly(ctx, 0, "/bots/"+memberPrefix+"0/test", "")
}

// saveLabelRules saves rules that together add all the labels that a card can have.
func saveLabelRules(ctx context.Context, c *customer) error {
	const each = 10
	return c.fillTriggers(ctx, func(n int) []string {
		labels := must(json.Marshal(labelIDs(n*each%cardLabels, each)))
		return unguarded(fmt.Sprintf(`%s, "do": {"add_labels": %s}`, onMove, labels))
	})
}
