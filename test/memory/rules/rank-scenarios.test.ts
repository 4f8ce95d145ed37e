import { testScenariosIn } from '../../support/memory/scenarios.ts'

testScenariosIn('ranks')
