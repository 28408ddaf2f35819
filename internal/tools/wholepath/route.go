package main

import (
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// maxReplicas is limited by the ports between the servers' and their debug listeners'.
const maxReplicas = 10

// parseSystem reads an entry of -systems: KIND[:REPLICAS[:ROUTE]][=BINARY].
func parseSystem(text string) (*system, error) {
	name, binary, _ := strings.Cut(text, "=")
	parts := strings.SplitN(name, ":", 3)
	s := &system{name: name, kind: parts[0], binary: binary, replicas: *replicas, tenants: *tenants, route: *route}
	if binary != "" {
		s.name += "=" + filepath.Base(binary)
	}
	if len(parts) > 1 {
		s.replicas, _ = strconv.Atoi(parts[1])
	}
	if len(parts) > 2 {
		s.route = parts[2]
	}
	if s.replicas < 1 || s.replicas > maxReplicas {
		return nil, errors.New("replicas: must be a number from 1 to 10")
	}
	if !slices.Contains([]string{"turns", "tenant", "first"}, s.route) {
		return nil, errors.New("route: must be turns, tenant or first")
	}
	return s, nil
}

// serverOf returns the index of the server that gets a trial's nth change.
func (s *system) serverOf(n int, c *card) int {
	switch s.route {
	case "tenant":
		return c.tenant % len(s.servers)
	case "first":
		return 0
	}
	return n % len(s.servers)
}
