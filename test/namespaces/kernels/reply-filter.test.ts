import { describeLab } from '../../support/lab/needs.ts'
import { testReplyFilterWrites } from '../../support/lab/reply-filter-writes.ts'

describeLab('the reply filter in nftables', ['nft', 'python3'], testReplyFilterWrites)
