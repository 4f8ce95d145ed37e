import type { Datagrams, Endpoint, Network, Streams } from '@carillon/runtime'

const maxAttempts = 10

/** Opens the same port for UDP and TCP. With port 0, the kernel chooses a free UDP port, and that number may be in use for TCP. */
export async function openPort(
  network: Pick<Network, 'datagrams' | 'listen'>,
  bind: Endpoint,
): Promise<{ readonly datagrams: Datagrams; readonly streams: Streams }> {
  for (let attempt = 1; ; attempt++) {
    const datagrams = await network.datagrams(bind)
    try {
      return { datagrams, streams: await network.listen(datagrams.local) }
    } catch (error) {
      await datagrams[Symbol.asyncDispose]()
      if (bind.port !== 0 || attempt === maxAttempts) throw error
    }
  }
}
