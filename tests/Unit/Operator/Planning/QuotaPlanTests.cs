// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Quotas;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests;

public sealed class QuotaPlanTests
{
    [Theory]
    [InlineData("500Mi", 500L << 20)]
    [InlineData("1.5G", 1_500_000_000)]
    [InlineData("100k", 100_000)]
    [InlineData(" 1 GiB ", 1 << 30)]
    [InlineData("1e+06", 1_000_000)]
    [InlineData("0", 0)]
    public void Reads_limits_as_people_write_them(string text, long bytes) =>
        Assert.Equal([new("a/", bytes)], new QuotaPlan([Quota("q", "a/", "bytes", text)]).GetChanges(Observed()));

    [Theory]
    [InlineData("bytes", "500m")]
    [InlineData("bytes", "-1")]
    [InlineData("bytes", "1e999")]
    [InlineData("writeRate", "0")]
    [InlineData("storage", "1Gi")]
    public void A_mistake_stalls_the_resource_and_keeps_its_previous_limits(string limit, string text)
    {
        var (quota, observed) = (Quota("q", "a/", limit, text), Observed(new ObservedQuota(new("a/", 100), IsManaged: true, 0, 0)));
        var plan = new QuotaPlan([quota]);

        plan.Report(quota, plan.Find(quota, observed), obstacle: null, DateTime.UnixEpoch);

        Assert.Empty(plan.GetChanges(observed));
        Assert.Equal("InvalidLimit", Finding.Read(quota.Status.Conditions, ConditionTypes.Stalled)?.Reason);
    }

    [Fact]
    public void Removes_only_its_own_quotas_and_takes_over_those_with_a_declared_prefix()
    {
        var observed = Observed(
            new(new("deleted/", Keys: 1), IsManaged: true, 0, 0), new(new("manual/", Keys: 1), IsManaged: false, 0, 0),
            new(new("same/", Keys: 1), IsManaged: true, 0, 0), new(new("taken/", Keys: 1), IsManaged: false, 0, 0));
        var plan = new QuotaPlan([Quota("a", "same/", "keys", "1"), Quota("b", "taken/", "keys", "1"), Quota("c", "same/", "keys", "9")]);

        Assert.Equal([new("taken/", Keys: 1), new("deleted/")], plan.GetChanges(observed));
    }

    [Fact]
    public void A_new_prefix_with_a_mistake_keeps_the_previous_quota()
    {
        var (quota, observed) = (Quota("q", "new/", "keys", "many"), Observed(new ObservedQuota(new("old/", Keys: 1), true, 0, 0)));
        quota.Status.Hard = new Dictionary<string, string> { ["keys"] = "1" };
        new QuotaPlan([quota]).Report(quota, actual: null, obstacle: null, DateTime.UnixEpoch);

        Assert.Empty(new QuotaPlan([quota]).GetChanges(observed));
    }

    [Fact]
    public void Shows_the_use_with_the_limit()
    {
        var quota = Quota("q", "a/", "bytes", "100Mi");

        new QuotaPlan([quota]).Report(quota, new(new("a/", 100 << 20), true, 90 << 20, 7), obstacle: null, DateTime.UnixEpoch);

        Assert.Equal("bytes: 90Mi/100Mi, keys: 7", quota.Status.Summary);
        Assert.Equal(new(true, "Applied", "more than 80% of the quota is used"), Finding.Read(quota.Status.Conditions, "Ready"));
    }

    private static RaftQuota Quota(string name, string prefix, string limit, string text) => new()
    {
        Metadata = new() { Name = name },
        Spec = { Prefix = prefix, Hard = new Dictionary<string, string> { [limit] = text } },
    };

    private static Dictionary<string, ObservedQuota> Observed(params ObservedQuota[] quotas) =>
        quotas.ToDictionary(one => one.Limits.Prefix);
}
