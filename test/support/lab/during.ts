/** Repeats `act` until `work` settles. Rejects as soon as either fails, with no unhandled rejection if both do. */
export async function during(work: Promise<unknown>, act: () => Promise<unknown>): Promise<void> {
  let isPending = true
  const ended = work.finally(() => {
    isPending = false
  })
  const acting = async (): Promise<void> => {
    while (isPending) await act()
  }
  await Promise.all([ended, acting()])
}
