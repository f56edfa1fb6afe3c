import com.pulumi.Pulumi;
import com.pulumi.local.LocalFunctions;
import com.pulumi.local.inputs.GetSensitiveFileArgs;
import com.pulumi.volumes.Volume;
import com.pulumi.volumes.VolumeArgs;
import com.pulumi.volumes.inputs.VolumeStripesArgs;
import java.util.List;

public class App {
    public static void main(String[] arguments) {
        Pulumi.run(context -> {
            var token = LocalFunctions.getSensitiveFile(GetSensitiveFileArgs.builder().filename("token.txt").build());

            var stripes = List.of(List.of(VolumeStripesArgs.builder().disk("sda").build()));
            var volume = new Volume("data", VolumeArgs.builder().size(10.0 * (1 << 30)).stripes(stripes).build());

            context.export("token", token.applyValue(file -> file.content()));
            context.export("exists", LocalFunctions.direxists(".").applyValue(found -> found.result()));
            context.export("capacity", volume.capacity());
            context.export("firstDisk", volume.firstDisk());
            context.export("hasLabel", volume.label().applyValue(label -> label.isPresent()));
        });
    }
}
