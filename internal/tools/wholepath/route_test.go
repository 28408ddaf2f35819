package main

import (
	"os/exec"
	"slices"
	"testing"
)

func TestRoutes(t *testing.T) {
	for text, want := range map[string][]int{
		"triggerd":                  {0, 1, 0, 1},
		"triggerd:3=bin/old":        {0, 1, 2, 0},
		"outbox:3:tenant":           {2, 2, 2, 2},
		"triggerd:3:first=bin/a:b=": {0, 0, 0, 0},
	} {
		s, err := parseSystem(text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		s.servers = make([]*exec.Cmd, s.replicas)
		var got []int
		for n := range want {
			got = append(got, s.serverOf(n, &card{tenant: 5}))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got the servers %v, want %v", text, got, want)
		}
	}
	for _, text := range []string{"triggerd:0", "triggerd:two", "triggerd:11", "triggerd:2:last"} {
		if _, err := parseSystem(text); err == nil {
			t.Errorf("%s was accepted", text)
		}
	}
}
