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
}
