package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"time"
)

// The systems of -outbox.
const (
	newOutbox      = "new"
	oldOutbox      = "old"
	manyTenants    = "many"
	newAPI         = "api"
	oldAPI         = "old-api"
	plainOutbox    = "plain"
	riverQueue     = "river"
	postgresReader = "postgres"
	oldPostgres    = "old-postgres"
	twoShards      = "two-shards"
	fourShards     = "four-shards"
)

func outboxSystems() []siteSpec {
	return []siteSpec{
		{newOutbox, "triggerd", *tenants, true},
		{oldOutbox, "triggerd=" + *previous, *tenants, true},
		{manyTenants, "triggerd", 10 * *tenants, true},
		{newAPI, "triggerd", *tenants, false},
		{oldAPI, "triggerd=" + *previous, *tenants, false},
		{plainOutbox, "outbox", *tenants, false},
		{riverQueue, "river", *tenants, false},
		{postgresReader, "triggerd", *tenants, true},
		{oldPostgres, "triggerd=" + *previous, *tenants, true},
		{twoShards, "triggerd", *tenants, true},
		{fourShards, "triggerd", *tenants, true},
	}
}

// outboxScene is an entry of -outbox.
type outboxScene struct {
	name    string
	systems []string
	play    func(context.Context, *site) ([]reading, error)
	ratios  []ratio
	// once says that the scene has one turn, whatever -runs says.
	once bool
}

// outboxScenes returns groups of scenes. In each turn, the scenes of a group play on the same servers.
func outboxScenes(insertCost *float64) [][]outboxScene {
	return [][]outboxScene{
		{idleScene(), trickleScene(insertCost), backlogScene(), importScene()},
		{highestRateScene()},
		{noisyNeighboursScene()},
		{largeImportScene()},
	}
}

// pick returns the names in a flag's list, or all of them.
func pick(flagName, list string, known []string) ([]string, error) {
	if list == "all" {
		return known, nil
	}
	wanted := strings.Split(list, ",")
	for _, name := range wanted {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("%s %s: must be all, or among %s", flagName, name, strings.Join(known, ", "))
		}
	}
	return wanted, nil
}

// outboxComparison plays the scenes of -outbox in turns.
type outboxComparison struct {
	bot        *bot
	specs      []siteSpec
	sites      []*site // nil until a scene needs one
	insertCost float64
	calibrated bool
	end        time.Time
	results    table
}

func compareOutbox(ctx context.Context) (err error) {
	c := &outboxComparison{end: time.Now().Add(*budget)}
	if *moves < *tenants {
		return errors.New("-outbox: -moves must be at least -tenants")
	}
	if *importSize < 1 {
		return errors.New("-import-cards: must be at least 1")
	}
	groups, err := c.selectAll()
	if err != nil {
		return err
	}
	if c.bot, err = startBot(ctx); err != nil {
		return err
	}
	defer func() {
		for _, s := range c.sites {
			if s != nil {
				s.close()
			}
		}
	}()
	var failures error
	for _, scenes := range groups {
		failures = errors.Join(failures, c.playInTurns(ctx, scenes))
		for _, sc := range scenes {
			failures = errors.Join(failures, c.results.printScene(os.Stdout, sc.name, sc.ratios))
		}
	}
	return errors.Join(failures, c.results.printShardTargets(os.Stdout), saveJSON(&c.results))
}

// selectAll reads -systems and -outbox, and returns the groups of scenes.
func (c *outboxComparison) selectAll() (groups [][]outboxScene, err error) {
	var labels, sceneNames []string
	for _, spec := range outboxSystems() {
		labels = append(labels, spec.label)
	}
	if labels, err = pick("-systems", *names, labels); err != nil {
		return nil, err
	}
	for _, spec := range outboxSystems() {
		if !slices.Contains(labels, spec.label) {
			continue
		}
		if spec.system == "triggerd=" {
			return nil, fmt.Errorf("-systems %s: set -previous to the binary", spec.label)
		}
		c.specs = append(c.specs, spec)
		c.results.Systems = append(c.results.Systems, spec.label)
	}
	c.sites = make([]*site, len(c.specs))
	groups = outboxScenes(&c.insertCost)
	for _, sc := range slices.Concat(groups...) {
		sceneNames = append(sceneNames, sc.name)
	}
	if sceneNames, err = pick("-outbox", *outboxList, sceneNames); err != nil {
		return nil, err
	}
	c.calibrated = !slices.Contains(sceneNames, "trickle") // only that scene needs the cost of an insert
	for i := range groups {
		groups[i] = slices.DeleteFunc(groups[i], func(sc outboxScene) bool { return !slices.Contains(sceneNames, sc.name) })
	}
	return groups, nil
}

// playInTurns gives each system its turns. A system that fails gets a new database, and doesn't stop the others.
func (c *outboxComparison) playInTurns(ctx context.Context, scenes []outboxScene) (failures error) {
	for run := range max(1, *runs) {
		for i, spec := range c.specs {
			own := slices.DeleteFunc(slices.Clone(scenes), func(sc outboxScene) bool { return !slices.Contains(sc.systems, spec.label) })
			own = slices.DeleteFunc(own, func(sc outboxScene) bool { return sc.once && run > 0 })
			if len(own) == 0 {
				continue
			}
			began := time.Now()
			if began.After(c.end) {
				return errors.Join(failures, errBudget)
			}
			err := c.turn(ctx, i, own)
			if ctx.Err() != nil {
				return errors.Join(failures, ctx.Err())
			}
			if err != nil {
				log.Printf("%s: %v", spec.label, err)
				failures = errors.Join(failures, fmt.Errorf("%s failed in turn %d", spec.label, run+1))
			}
			log.Printf("turn %d: %s took %s", run+1, spec.label, time.Since(began).Round(time.Second))
		}
	}
	return failures
}

func (c *outboxComparison) turn(ctx context.Context, i int, scenes []outboxScene) (err error) {
	if c.sites[i] == nil {
		if c.sites[i], err = newSite(ctx, c.specs[i], i, c.bot); err != nil {
			return err
		}
	}
	s := c.sites[i]
	defer func() {
		s.stop()
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, s.logTail())
			s.close()
			c.sites[i] = nil
		}
	}()
	if s.viaOutbox && s.appDB == nil && !c.calibrated {
		if c.insertCost, err = s.insertCost(ctx); err != nil {
			return err
		}
		c.calibrated = true
		log.Printf("an insert of the application takes %.2f ms of MongoDB's CPU time", c.insertCost)
	}
	if err := s.open(ctx); err != nil {
		return err
	}
	for _, sc := range scenes {
		readings, err := sc.play(ctx, s)
		if err != nil {
			return fmt.Errorf("%s: %w", sc.name, err)
		}
		c.results.add(i, sc.name, readings)
		log.Printf("%s, %s: %s %s", sc.name, s.label, readings[0].measure, readings[0].amount)
	}
	return nil
}
