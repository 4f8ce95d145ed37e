import { testKubernetesScenariosIn } from '../../support/memory/kubernetes-scenarios.ts'

testKubernetesScenariosIn('scenarios')
