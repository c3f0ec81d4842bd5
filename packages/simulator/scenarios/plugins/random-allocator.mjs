/** Allocates pins to random peers. With the option `weighted`, the chance of a peer grows with its free space. */
export function allocator({ weighted = false }) {
  return ({ metrics, balanced }) => ({
    allocate({ pin, ...request }, options) {
      // Sorting by exponential variates draws a weighted sample without replacement.
      const drawn = metrics
        .latest('freespace')
        .filter(({ peer }) => !request.exclude?.includes(peer))
        .map(({ peer, value }) => ({ peer, rank: -Math.log(Math.random()) / (weighted ? Number(value) : 1) }))
        .sort((a, b) => a.rank - b.rank)
        .slice(0, pin.replicationFactorMax)
        .map(({ peer }) => peer)
      // The default allocator keeps existing replicas, and adds the preferred peers first.
      const userAllocations = pin.userAllocations?.length > 0 ? pin.userAllocations : drawn
      return balanced.allocate({ ...request, pin: { ...pin, userAllocations } }, options)
    }
  })
}
