package scenario

import "fmt"

// ForbidBlocking wraps a function of a user's policy, so that a simulated run ends with an error if it blocks.
// The storage may call it with latches held, and a study with the clock shifted. policy may be nil.
func ForbidBlocking[In, Out any](env *Env, name string, policy func(In) Out) func(In) Out {
	if policy == nil {
		return nil
	}

	refuse := func() {
		env.Refusal = InputError{Err: fmt.Errorf("%s blocked, but a policy must answer at once; "+
			"sleep, wait or use a disk in a task of Machine.Go instead, and charge CPU time with Machine.Charge", name)}
		panic(env.Refusal) // it stops the world
	}
	return func(in In) Out {
		if env.World != nil {
			env.World.OnBlock(refuse)
			defer env.World.OnBlock(nil)
		}
		return policy(in)
	}
}
