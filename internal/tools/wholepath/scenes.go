package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"
)

// scene is an entry of -scenes: some tenants, the behavior of their bots, and a load that ends by itself.
type scene struct {
	name   string
	groups []string // further names that select it
	// shared says that the scene mostly waits, so it runs beside other such scenes on the same servers.
	shared bool
	// distant says that the scene needs the proxy before MongoDB.
	distant bool
	// tenants has entries for triggers.yaml. BOTS stands for the URL of the stage's bots.
	// Without entries, the scene gets the tenants of a trial.
	tenants string
	// play may return readings together with an error.
	play func(context.Context, *stage) ([]reading, error)
}

// badDay is the group of the scenes that version 0.9.0 can play too.
const badDay = "badday"

func allScenes() []scene {
	return []scene{
		badScene("bad", http.StatusInternalServerError),
		badScene("control", http.StatusOK),
		limitScene(limiter{perSecond: 5}),
		limitScene(limiter{perSecond: 50}),
		limitScene(limiter{perSecond: 5, bucket: true}),
		limitScene(limiter{perSecond: 50, bucket: true}),
		deadScene(http.StatusInternalServerError),
		deadScene(http.StatusServiceUnavailable),
		neighboursScene(),
		orderScene(),
		healthyScene(),
		rateScene("rate-plain", noInterruption),
		rateScene("rate-kill", killReplica),
		rateScene("rate-pause", pauseBot),
	}
}

// selectScenes reads -scenes, and returns the scenes of each stage.
func selectScenes(text string) (stages [][]scene, err error) {
	wanted := strings.Split(text, ",")
	var known []string
	var shared []scene
	for _, sc := range allScenes() {
		own := append([]string{sc.name}, sc.groups...)
		known = append(known, own...)
		if !slices.ContainsFunc(own, func(name string) bool { return slices.Contains(wanted, name) }) {
			continue
		}
		if sc.shared {
			shared = append(shared, sc)
		} else {
			stages = append(stages, []scene{sc})
		}
	}
	slices.Sort(known)
	for _, name := range wanted {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("-scenes %s: must be one of %s", name, strings.Join(slices.Compact(known), ", "))
		}
	}
	if len(shared) > 0 {
		stages = slices.Insert(stages, 0, shared)
	}
	return stages, nil
}

// compareScenes plays the scenes on each system in turns, and prints the medians. A failed scene doesn't stop the others.
func compareScenes(ctx context.Context) error {
	stages, err := selectScenes(*sceneList)
	if err != nil {
		return err
	}
	systems := strings.Split(*names, ",")
	var results table
	for _, text := range systems {
		s, err := parseSystem(text)
		if err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
		if s.kind != "triggerd" {
			return fmt.Errorf("-systems %s: -scenes measures only triggerd on MongoDB", text)
		}
		results.Systems = append(results.Systems, s.name)
	}
	plainBot, err := startBot(ctx)
	if err != nil {
		return err
	}
	err = playInTurns(ctx, systems, slices.Repeat(stages, max(1, *runs)), plainBot, &results)
	return errors.Join(err, results.print(os.Stdout), saveJSON(&results))
}

func playInTurns(ctx context.Context, systems []string, stages [][]scene, plainBot *bot, results *table) (failures error) {
	end := time.Now().Add(*budget)
	for n, scenes := range stages {
		for i, text := range systems {
			began := time.Now()
			if began.After(end) {
				return errors.Join(failures, errBudget)
			}
			readings, err := playStage(ctx, text, n*len(systems)+i, scenes, plainBot)
			if ctx.Err() != nil {
				return errors.Join(failures, ctx.Err())
			}
			if err != nil {
				failures = errors.Join(failures, fmt.Errorf("%s: %w", results.Systems[i], err))
			}
			for k, own := range readings {
				results.add(i, scenes[k].name, own)
			}
			log.Printf("stage %d of %d: %s took %s", n+1, len(stages), results.Systems[i], time.Since(began).Round(time.Second))
		}
	}
	return failures
}
