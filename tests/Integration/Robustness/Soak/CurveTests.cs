// SPDX-License-Identifier: Apache-2.0

namespace Raft.Robustness.Tests.Soak;

[Trait("Starts", "nothing")]
public sealed class CurveTests
{
    [Theory]
    [InlineData(null, new double[] { 1, 50, 100, 109 }, false)]
    [InlineData(null, new double[] { 100, 100, 100, 111 }, true)]
    [InlineData(200.0, new double[] { 1, 50, 100, 200 }, false)]
    [InlineData(200.0, new double[] { 1, 201, 100, 100 }, true)]
    [InlineData(null, new double[] { 1 }, true)]
    public void A_curve_must_not_grow_in_the_end_or_exceed_its_bound(double? bound, double[] samples, bool fails)
    {
        var curve = new Curve("memory", " MiB", bound);
        curve.Samples.AddRange(samples);

        Assert.Equal(fails, curve.FindProblem() is not null);
    }

    [Theory]
    [InlineData(40, false)]
    [InlineData(45, true)]
    public void Only_growth_between_the_bursts_counts(double lastLevel, bool grows)
    {
        var curve = new Curve("descriptors", string.Empty) { HasBursts = true };
        for (var quarter = 1; quarter <= 3; quarter++)
            curve.Samples.AddRange([40, 40, 40, 400]);
        curve.Samples.AddRange([lastLevel, lastLevel, 400, 400]);

        Assert.Equal(grows, curve.FindProblem() is not null);
    }
}
