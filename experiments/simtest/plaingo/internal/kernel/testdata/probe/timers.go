package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"time"
)

var garbageChannel chan time.Time

// selectTimers waits for pairs of timers, and prints a random number. Its argument is the number of channels
// to allocate between the timers of a pair. A garbage collection there can give the second the lower address.
func selectTimers() {
	garbage, _ := strconv.Atoi(os.Args[2])
	wake := make(chan bool)
	await := func(a, b <-chan time.Time) {
		go func() { wake <- true }()
		select {
		case <-a:
		case <-b:
		case <-wake:
		}
	}

	for range 200 {
		first := time.NewTimer(time.Hour)
		for range garbage {
			garbageChannel = make(chan time.Time, 1)
		}
		second := time.NewTimer(time.Hour)

		await(nil, second.C) // leaves it in the heap of timers, until another is added
		await(first.C, second.C)
	}
	fmt.Println(rand.Uint64())
}
