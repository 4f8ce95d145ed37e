import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { ConfigSkew } from './config-skew.ts'

/** Takes the config of this node and of a peer in each second, and returns `=` for the seconds in which they count as equal. */
function verdicts(own: ArrayLike<string>, peer: ArrayLike<string>): string {
  const clock = new FakeClock()
  const skew = new ConfigSkew(
    clock,
    () => {},
    // Each character is an item.
    (_, digest) => ({ digest, items: [...digest] }),
  )
  const metadata = (knows = '') => ({ knows, unable: {}, without: {} })
  return Array.from(own, (knows, i) => {
    clock.advance(1000)
    return skew.hide(metadata(knows), new Map([['peer', metadata(peer[i])]])).get('peer')?.knows === knows
      ? '='
      : 'x'
  }).join('')
}

it.each([
  ['a peer gets three seconds to catch up', 'abbbbbb', 'aaaaaab', '=====x='],
  ['nodes that pass through different lists agree while both advance', 'abdfhjln', 'aacegikm', '========'],
  ['a stale node is noticed although the other keeps changing', 'aaaaaaaa', 'abcdefgh', '=====xxx'],
  ['nodes that have never agreed are divergent, also after a change', 'aabb', 'cccd', 'xxxx'],
])('%s', (_, own, peer, expected) => {
  expect([verdicts(own, peer), verdicts(peer, own)]).toEqual([expected, expected])
})

it.each([
  [
    'an item that differs for two periods makes changing configs divergent',
    'a c! e! g! i! k! m! o! q! s! u!',
    '=========xx',
  ],
  ['an item that differs for less than a period does not', 'a c e g i! k! m! o q s u', '==========='],
])('%s', (_, configs, expected) => {
  const [own, peer] = ['abdfhjlnprt', configs.split(' ')]
  expect([verdicts(own, peer), verdicts(peer, own)]).toEqual([expected, expected])
})
