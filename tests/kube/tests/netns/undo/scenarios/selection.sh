# shellcheck shell=bash
# Finding a mistake, and selecting its objects.

test_a_summary_prints_the_undo_of_each_burst() {
    deploy web
    deploy churn
    k create secret generic login
    k create configmap settings --from-literal mode=right
    remember deployments,replicasets,secrets,configmaps
    since=$(mark)

    k delete pods -l app=churn
    k delete deployment/web secret/login
    retry gone replicasets,pods -l app=web
    # A pause of five seconds ends a burst.
    mark
    sleep 6
    merge configmap/settings '{"data": {"mode": "wrong"}}'
    mark

    changes --summary --since "$since"
    said "3 objects deleted in $NS"
    said "1 object changed in $NS"
    not said pods/

    revert=$(suggested --revert)
    follow 'control-plane undo'
    confirm
    paste_command "$revert"
    confirm
    stays_restored
}

test_a_diff_names_the_manager_and_hides_secrets() {
    # kubectl also copies the values into an annotation.
    for password in first-one later-one; do
        k create secret generic login --from-literal password=$password --dry-run=client -o yaml |
            k apply --field-manager rotation -f -
    done
    k create configmap settings --from-literal mode=right
    merge configmap/settings '{"data": {"mode": "wrong"}, "metadata": {"finalizers": ["example.com/keep"]}}'
    k delete configmap/settings --wait=false
    merge configmap/settings '{"metadata": {"finalizers": null}}'
    mark

    old=$(printf first-one | base64)
    new=$(printf later-one | base64)
    for flags in --diff '--diff -o json'; do
        paste_command "control-plane history --local -n $NS secret/login $flags"
        said rotation
        said data.password
        not grep -e first-one -e later-one -e "$old" -e "$new" output.txt
    done
    changes secret/login --diff --show-secrets
    said "- \"$old\""
    said "+ \"$new\""

    changes configmap/settings --diff
    said 'by kubectl-patch'
    said '- "right"'
    said '+ "wrong"'
    events=$(awk '$4 == "configmaps/settings" {print $3}' output.txt | xargs)
    test "$events" = 'created changed deleting deleted'
}

test_names_labels_kinds_and_times_narrow_an_undo() {
    for name in a b c d; do
        k create secret generic $name
        k create configmap $name
    done
    k label secret/c configmap/c team=blue
    deploy churn
    remember secrets,configmaps

    since=$(mark)
    k delete pods --all
    k delete secrets,configmaps a b c
    until=$(mark)
    k delete secrets,configmaps d

    undo secret a b --yes
    said 'Restored 2 objects'
    k get secrets a b

    undo --since "$since" -l 'team in (blue,green)'
    planned 'leave out' configmaps/a
    said 'Routine deletions are left out: pods (1)'
    gone secret/c
    confirm
    k get secret/c configmap/c
    gone configmaps a b d

    undo configmaps,secrets --since "$since" --until "$until" --yes
    k get configmaps a b
    gone secret/d configmap/d

    undo configmaps --since "$since" --yes
    planned 'leave out' secrets/d
    gone secret/d
    follow 'control-plane undo --revisions'
    confirm
    is_restored
}

test_a_bad_selector_or_window_writes_nothing() {
    k create secret generic login
    before=$(mark)
    k delete secret/login
    after=$(mark)

    while IFS='|' read -r arguments cause; do
        not paste_command "control-plane undo --local --yes $arguments" < /dev/null
        said "$cause"
    done << END
-n $NS|history --summary
--since $before -l 'app in (web'|KEY=VALUE
--since $before -l ''|KEY=VALUE
secret/login -n $NS -l app=web|either names or a selector
sercets --since $before|no object of the kind sercets
--since $before -n absent|"absent" did not exist
secret login logon -n $NS|secret/logon
--helm-release absent -n $NS|no uninstall
--since teatime|teatime
--until $after|--since
--since $after --until $before|earlier than --since
--revisions 9..3|ascending order
--since $before --plan-id 1-000000000000|the plan has changed
END

    mark
    run control-plane history --local --since "$after"
    not said "$NS"
    not said control-plane-undo-
    gone secret/login
}

test_what_kubernetes_deleted_without_an_owner_reference_comes_back() {
    k create serviceaccount robot
    k create -f - << END
apiVersion: v1
kind: Secret
metadata: {name: token, annotations: {kubernetes.io/service-account.name: robot}}
type: kubernetes.io/service-account-token
---
apiVersion: v1
kind: Service
metadata: {name: external}
spec: {ports: [{port: 5432}]}
---
apiVersion: v1
kind: Endpoints
metadata: {name: external}
subsets: [{addresses: [{ip: 192.0.2.7}], ports: [{port: 5432}]}]
END
    k wait secret/token --for 'jsonpath={.data.token}' --timeout 2m
    remember serviceaccount/robot secret/token service/external endpoints/external

    k delete serviceaccount/robot service/external
    retry gone secret/token endpoints/external
    undo serviceaccount/robot --yes
    planned 'leave out' services/external
    undo service/external --yes

    stays_restored
    retry prints 192.0.2.7 k get endpointslices
}

test_crds_whose_objects_own_each_other_come_back_together() {
    define Widget
    define Gadget
    { custom Widget top; custom Gadget middle; custom Widget bottom; } | k create -f -
    set_owner "gadgets.$GROUP/middle" "widgets.$GROUP/top"
    set_owner "widgets.$GROUP/bottom" "gadgets.$GROUP/middle"
    wait_for_collector "$GROUP/v1" Gadget
    remember "widgets.$GROUP,gadgets.$GROUP"

    k delete crd "widgets.$GROUP" "gadgets.$GROUP"
    undo crd "widgets.$GROUP" "gadgets.$GROUP"
    confirm

    wait_for_collector "$GROUP/v1" Gadget
    stays_restored
}

# This comes last, because its failure would break the cluster.
test_all_cluster_role_bindings_come_back() {
    k create clusterrolebinding team --clusterrole view --group team
    deploy web
    remember clusterrolebindings,deployments,replicasets
    since=$(mark)

    # The Deployment's undo needs the garbage collector, which needs its binding.
    k delete deployment/web
    retry gone replicasets,pods
    k delete clusterrolebindings --all --wait=false
    run control-plane undo --local --since "$since" --yes

    retry prints pod/ k get pods -o name
    stays_restored
}

test_a_webhook_on_pods_returns_only_once_its_server_is_ready() {
    since=$(mark)
    k create -f - << END
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: gate}
webhooks:
- name: gate.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: $NS, name: gate}}
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
END
    k delete validatingwebhookconfiguration/gate
    not undo validatingwebhookconfigurations --since "$since" --yes
    said 'no ready endpoint'
    gone validatingwebhookconfiguration/gate

    k create -f - << END
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: gate, labels: {kubernetes.io/service-name: gate}}
addressType: IPv4
endpoints: [{addresses: [192.0.2.7], conditions: {ready: true}}]
END
    follow '--revisions [0-9.]* --yes'
    k delete validatingwebhookconfiguration/gate
}
