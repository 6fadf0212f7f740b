# shellcheck shell=bash
# Undoing creations and single fields, beside other writers, and checking the result.

test_a_wrong_apply_is_undone_and_the_undo_is_taken_back() {
    deploy web right
    k create secret generic login
    remember deployments,secrets,cronjobs
    since=$(mark)

    k set image deployment/web '*=wrong'
    k delete secret/login
    k create cronjob reset --image reset --schedule @yearly
    describe deployments,secrets,cronjobs > mistaken.txt

    undo --since "$since" --revert
    planned 'leave out' cronjobs/reset
    said '"wrong" -> "right"'
    follow --delete-created
    planned remove cronjobs/reset
    confirm
    is_restored

    follow --take-back
    confirm
    describe deployments,secrets,cronjobs | diff mistaken.txt -
}

test_a_created_claim_and_the_new_owner_of_an_older_object_stay() {
    k create configmap older
    since=$(mark)

    k create configmap owner
    k create configmap plain
    set_owner configmap/older configmap/owner
    k create -f - << END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END

    undo --since "$since" --delete-created --yes
    said 'its deletion would also delete configmaps/older'
    planned skip persistentvolumeclaims/data
    gone configmap/plain
    k get configmap/older configmap/owner pvc/data
}

test_a_revert_keeps_later_edits_of_other_fields_and_refuses_those_of_its_own() {
    deploy web right
    since=$(mark)
    k set image deployment/web '*=wrong'
    k set env deployment/web MODE=wrong
    until=$(mark)

    k scale deployment/web --replicas 3
    k set env deployment/web LATER=kept
    k set image deployment/web '*=newer'
    refuses 'image changed again' deployment/web --since "$since" --until "$until" --revert

    k set image deployment/web '*=wrong'
    undo deployment/web --since "$since" --until "$until" --revert --yes
    has deployment/web '.spec.template.spec.containers[0].image' right
    has deployment/web '.spec.template.spec.containers[0].env[*].name' LATER
    has deployment/web .spec.replicas 3
}

test_an_object_that_was_created_and_then_filled_is_not_emptied() {
    since=$(mark)
    k create secret generic theirs
    merge secret/theirs '{"stringData": {"password": "right"}}'
    remember secret/theirs

    undo --since "$since" --revert --yes
    planned 'leave out' secrets/theirs
    is_restored
}

# set_properties JSON: replaces the fields that a widget's schema has.
set_properties() {
    local path=/spec/versions/0/schema/openAPIV3Schema/properties
    k patch "crd/widgets.$GROUP" --type json --patch "[{\"op\": \"add\", \"path\": \"$path\", \"value\": $1}]"
}

test_a_revert_that_an_outdated_crd_prunes_fails() {
    define Widget
    set_properties '{"size": {"type": "integer"}}'
    { custom Widget a; echo 'size: 1'; } > widget.yaml
    retry k create -f widget.yaml
    merge "widgets.$GROUP/a" '{"size": 2}'

    set_properties '{}'
    retry has "widgets.$GROUP/a" .size ''

    not undo "widgets.$GROUP/a" --revert --yes
    said UndoIncomplete
    said 'the revert of size does not hold'
    said "widgets.$GROUP may be outdated"
}

test_a_field_that_a_colleagues_edit_lost_returns_without_reverting_that_edit() {
    define Widget
    set_properties '{"size": {"type": "integer"}}'
    { custom Widget a; echo 'size: 1'; } > widget.yaml
    retry k create -f widget.yaml

    since=$(mark)
    set_properties '{}'
    until=$(mark)
    retry has "widgets.$GROUP/a" .size ''
    k label "widgets.$GROUP/a" team=shop
    mark

    undo "crd/widgets.$GROUP" --since "$since" --until "$until" --revert --yes
    said 'a later edit lost size'
    follow --removed-only
    confirm

    has "widgets.$GROUP/a" .size 1
    has "widgets.$GROUP/a" .metadata.labels.team shop
}

test_a_removed_node_label_is_shown_and_reverted() {
    echo '{apiVersion: v1, kind: Node, metadata: {name: labelled, labels: {pool: web}}}' | kubectl create -f -
    since=$(mark)
    kubectl label node/labelled pool-
    mark

    run control-plane history --local --summary --since "$since"
    said nodes/labelled
    follow 'control-plane undo'
    confirm
    has node/labelled .metadata.labels.pool web
}

test_an_object_that_is_deleted_again_fails_the_undo() {
    k create configmap a
    k delete configmap/a

    # This stands for a controller that deletes the object as soon as it appears.
    kubectl --namespace "$NS" get configmaps --watch-only -o name 2> /dev/null | while read -r _; do
        kubectl delete --raw "/api/v1/namespaces/$NS/configmaps/a" || true
    done > /dev/null 2>&1 &
    mark

    not undo configmap/a --yes
    said UndoIncomplete
    said 'it was deleted again'
}
