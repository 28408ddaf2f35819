package main

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLimiterAcceptsItsCapacity(t *testing.T) {
	for _, l := range []limiter{{perSecond: 5}, {perSecond: 50}, {perSecond: 5, bucket: true}, {perSecond: 50, bucket: true}} {
		var all []arrival
		for ms := range int64(2000 * limitSeconds) {
			a := arrival{at: time.UnixMilli(300 + ms)}
			a.status = l.respond(a)
			all = append(all, a)
		}
		if got := countAccepted(firstOf(all, limitSeconds*time.Second)); got != l.capacity() {
			t.Errorf("%+v: accepted %d requests, want %d", l, got, l.capacity())
		}
		afterRest := arrival{at: time.Unix(3600, 0)}
		burst := 0
		for l.respond(afterRest) == http.StatusOK {
			burst++
		}
		if burst != l.perSecond {
			t.Errorf("%+v: accepted a burst of %d", l, burst)
		}
	}
}

func TestLowerBoundsStayMarked(t *testing.T) {
	delays := []amount{{Value: 9}, {Value: 1}, {Value: 7, AtLeast: true}, {Value: 2.5}, {Value: 2}}
	if got := middle(delays).String() + " " + worst(delays).String(); got != "2.50 >9.00" {
		t.Errorf("got the median and the worst %s", got)
	}
}

func TestMeasuresOfARate(t *testing.T) {
	var all []arrival
	for second, requests := range map[int64]int{0: 10, 9: 200, 18: 250, 19: 40} {
		all = append(all, slices.Repeat([]arrival{{at: time.Unix(second, 0)}}, requests)...)
	}
	slices.SortFunc(all, func(a, b arrival) int { return a.at.Compare(b.at) })
	if got := mostWithin(all, 10*time.Second); got != 450 {
		t.Errorf("got at most %d requests in ten seconds, want 450", got)
	}
	if got := shareOfRate(all, 4*time.Second).Value; got != 0.625 {
		t.Errorf("got the share %v, want 500 of 800", got)
	}
}

func TestSelectScenes(t *testing.T) {
	stages, err := selectScenes("order,dead,bad,dead-500")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, scenes := range stages {
		for _, sc := range scenes {
			got = append(got, sc.name)
		}
		got = append(got, "|")
	}
	if strings.Join(got, " ") != "bad dead-500 dead-503 | order |" {
		t.Errorf("got the stages %v", got)
	}
	if _, err := selectScenes("bad,worse"); err == nil {
		t.Error("an unknown scene was accepted")
	}
}
